/**
 * A small application for each store. The tests also compile these sources against each release, so they use only the
 * API of a3dccaf. {@code Scenario} and {@code Counting} use only the API of f91fa14. A class that needs a later API
 * says so.
 */
package io.reactivelock.upgrades.application;
