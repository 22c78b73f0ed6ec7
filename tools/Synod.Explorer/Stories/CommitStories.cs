using Synod.Paxos.Commit;

namespace Synod.Explorer.Stories;

/// <summary>Scenarios of Paxos Commit.</summary>
internal static class CommitStories
{
    public static Story Commit(string title)
    {
        var run = new ScriptedCommit();
        run.Note("The participants rm1 and rm2 must both commit or both abort.");
        run.Note("r recovers a transaction after a fault. In this run it has nothing to do.");
        run.Note("The vote of each participant is decided by its own instance of Paxos.");
        run.Note("Ballot 0 of that instance belongs to the participant, so it needs no phase 1 and no coordinator.");
        run.Vote(1, Vote.Prepared);
        run.Deliver(1, 1, 2);
        run.Vote(2, Vote.Prepared);
        run.Deliver(2, 2, 3);
        return run.End(title, Outcome.Committed);
    }

    public static Story Abort(string title)
    {
        var run = new ScriptedCommit();
        run.Vote(1, Vote.Prepared);
        run.Deliver(1, 1, 2);
        run.Crash(2);
        run.Note("rm1 has locked its data, and waits for rm2. With two-phase commit it could wait forever.");
        run.Note("With Paxos Commit any node can finish the transaction: r runs phase 1 for both instances.");
        run.Recover(2, 3);
        run.Note("The instance of rm2 is free: Prepared cannot be chosen there, so r may propose Aborted.");
        run.Note("In the instance of rm1 it found Prepared, and proposes that again.");
        run.Finish(2, 3);
        return run.End(title, Outcome.Aborted);
    }

    public static Story Adopt(string title)
    {
        var run = new ScriptedCommit();
        run.Vote(1, Vote.Prepared);
        run.Deliver(1, 1, 2);
        run.Vote(2, Vote.Prepared);
        run.Deliver(2, 2);
        run.Crash(2);
        run.Note("Only one acceptor has received the vote of rm2.");
        run.Note("r cannot know whether that vote is chosen. It need not know, because it proposes the vote again.");
        run.Recover(1, 2);
        run.Finish(1, 2);
        return run.End(title, Outcome.Committed);
    }
}
