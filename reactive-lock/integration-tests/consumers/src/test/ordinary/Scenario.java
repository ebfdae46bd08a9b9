package shop;

/** What one user does with an application. The application's main class implements it. */
public interface Scenario {
    /** Prepares the database, starts the application, and sends its requests. */
    void play(Site site) throws Exception;
}
