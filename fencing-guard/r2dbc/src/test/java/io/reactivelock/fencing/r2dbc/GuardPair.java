package io.reactivelock.fencing.r2dbc;

/** A database and a driver, on which the contracts run. */
public record GuardPair<D extends GuardDatabase>(D database, GuardSubject.Driver<D> driver) {}
