package io.reactivelock.fencing.internal;

/** The server's answer to the question what one of its sessions is doing. */
public enum Sight {

    /** The session runs a statement, waits for a lock, or has just done so. */
    WORKING,

    /** The session has been waiting for its client's next bytes for a second or longer. */
    WAITING,

    /** The session waits until its client has taken the bytes of a reply. */
    SENDING,

    /** The only server that can have the session does not have it. */
    GONE,

    /** This server does not have the session, but another node of its cluster may. */
    ELSEWHERE,

    /** The question cannot be answered. */
    HIDDEN
}
