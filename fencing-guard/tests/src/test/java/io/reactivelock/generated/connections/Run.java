package io.reactivelock.generated.connections;

import io.reactivelock.generated.connections.Client.Returned;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** The record of one sequence in one of its three ways. */
final class Run {
    /** One for each step, and then one for the close of each connection. A step that was left out has null. */
    final List<Outcome> outcomes = new ArrayList<>();

    /** The differences of the list that this run has met. */
    final List<Accepted> accepted = new ArrayList<>();

    /** The steps that were left out while their connection had a transaction, or no auto-commit. */
    final Set<Integer> leftOutOfTransaction = new HashSet<>();

    List<Returned> returned = List.of();
    List<String> contents = List.of();

    /** The data that a stale holder must leave as it is. */
    List<String> frozen = List.of();

    /** The error that has ended the run early, such as a missing reply, or null. */
    RuntimeException breakdown;

    /** The error that a next borrower has met, or null. */
    Exception damage;
}
