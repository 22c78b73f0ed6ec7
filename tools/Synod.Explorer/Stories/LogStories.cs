namespace Synod.Explorer.Stories;

/// <summary>Scenarios of the replicated log.</summary>
internal static class LogStories
{
    private const string NoOp = "no-op";

    public static Story Slots(string title)
    {
        var run = new ScriptedLog();
        run.Note("A log is a row of slots. Paxos chooses one command for each slot.");
        run.Note("Each node is proposer, acceptor and learner. So n1 and one other node are a quorum.");
        Elect(run);
        run.Propose(1, "x=1");
        run.RoundTrip(1, 2);
        run.Note("n3 is slow. It gets the same commands in the same slots, so it reaches the same state.");
        run.Deliver(1, 3, withChosen: true);
        return run.End(title, NoOp, "x=1");
    }

    public static Story LastingLeader(string title)
    {
        var run = new ScriptedLog();
        Elect(run);
        run.Note("The promise of n2 covers all later slots. So each command needs only phase 2: one round trip.");
        run.Propose(1, "x=1");
        run.RoundTrip(1, 2);
        run.Note("The leader need not wait for one slot before it uses the next.");
        run.Propose(1, "x=2");
        run.Propose(1, "x=3");
        run.RoundTrip(1, 2);
        return run.End(title, NoOp, "x=1", "x=2", "x=3");
    }

    public static Story NewLeader(string title)
    {
        var run = new ScriptedLog();
        Elect(run);
        run.Deliver(1, 3, withChosen: true);
        run.Propose(1, "x=1");
        run.Lose(1, 2);
        run.Propose(1, "y=2");
        run.Deliver(1, 2);
        run.Crash(1);
        run.Note("Only n1 has x=1. But n1 and n2 have accepted y=2, so it is chosen. No node knows that yet.");
        run.Campaign(3);
        run.RoundTrip(3, 2);
        run.Note("n3 proposes again what phase 1 has found. It fills the gap in slot 2 with a no-op.");
        run.RoundTrip(3, 2);
        run.Note("x=1 is not in the log. That is safe, because its client never got an answer.");
        return run.End(title, NoOp, NoOp, "y=2", NoOp);
    }

    private static void Elect(ScriptedLog run)
    {
        run.Campaign(1);
        run.RoundTrip(1, 2);
        run.Note("n1 has completed phase 1, so it is the leader. It begins with a no-op, a command without effect.");
        run.RoundTrip(1, 2);
    }
}
