using Synod.Paxos;

namespace Synod.Explorer.Stories;

/// <summary>Scenarios of single-decree Paxos.</summary>
internal static class PaxosStories
{
    public static Story Rivals(string title)
    {
        var run = Script(["red", "blue"]);
        run.Note("Proposers p1 and p2 want different values.");
        run.Note("Ballots are ordered by round, and then by proposer: 1.p1 < 1.p2 < 2.p1.");
        run.Begin(1);
        run.Phase1(1, 1, 2);
        run.Note("Two of three acceptors have promised to ignore ballots below 1.p1.");
        run.Note("Two of three are a quorum, so p1 may propose.");
        run.Begin(2);
        run.Phase1(2, 2, 3);
        run.Note("a2 has now promised the higher ballot 1.p2, so it must ignore the Accept of p1.");
        run.Accept(1, 1);
        run.Accepted(1);
        run.Accept(1, 2);
        run.Note("a2 crashes. If it lost its promise, it could now accept red.");
        run.CrashAcceptor(2);
        run.Accept(1, 2);
        run.Phase2(2, 2, 3);
        run.Note("A quorum has accepted blue under one ballot, so blue is chosen.");
        run.Note("p1 does not know this. It begins a higher ballot, and phase 1 tells it about blue.");
        run.Begin(1);
        run.Phase1(1, 1, 2);
        run.Phase2(1, 1, 2);
        return run.End(title, "blue");
    }

    public static Story NoConflict(string title)
    {
        var run = Script(["red"]);
        run.Note("Proposer p1 wants the value red. Acceptors a1, a2 and a3 choose one value.");
        run.Note("Learner l learns which one. Time runs down, and each arrow is a message.");
        run.Note("A ballot is a numbered attempt: 1.p1 is round 1 of p1.");
        run.Note("An acceptor that promises a ballot ignores all lower ones.");
        run.Note("Phase 1: p1 asks for promises, and for values that were accepted before.");
        run.Begin(1);
        run.Phase1(1, 1, 2);
        run.Note("Phase 2: p1 asks the acceptors to accept its value.");
        run.Note("Two of three are a quorum, so a3 is not needed.");
        run.Phase2(1, 1, 2);
        return run.End(title, "red");
    }

    public static Story Adopt(string title)
    {
        var run = Script(["red", "blue"]);
        run.Begin(1);
        run.Phase1(1, 1, 2);
        run.Note("Only a2 receives the Accept. No process can know yet whether red is chosen.");
        run.Accept(1, 2);
        run.Begin(2);
        run.Phase1(2, 2, 3);
        run.Note("p2 wanted blue. But red may be chosen already, so p2 must propose red.");
        run.Phase2(2, 2, 3);
        return run.End(title, "red");
    }

    public static Story Duel(string title)
    {
        var run = Script(["red", "blue"]);
        run.Note("Each proposer begins a higher ballot just before the Accept of the other one arrives.");
        run.Begin(1);
        run.Phase1(1, 1, 2);
        for (var round = 0; round < 2; round++)
        {
            run.Begin(2);
            run.Phase1(2, 1, 2);
            run.Accept(1, 1);
            run.Accept(1, 2);
            run.Begin(1);
            run.Phase1(1, 1, 2);
            run.Accept(2, 1);
            run.Accept(2, 2);
        }
        run.Note("This can continue without end. It is safe, but no value is chosen.");
        run.Note("The remedy: each proposer waits for a random time, or one proposer becomes the leader.");
        run.Note("Here p2 waits now, so p1 can finish.");
        run.Phase2(1, 1, 2);
        return run.End(title, "red");
    }

    public static Story LostPromise(string title)
    {
        var run = Script(["red"]);
        run.Begin(1);
        run.Phase1(1, 1);
        run.Prepare(1, 2);
        run.LoseFrom(2, "Promise 1.p1");
        run.Note("p1 cannot tell a lost answer from a slow one.");
        run.Note("It sends the same Prepare again, and gets the same answer.");
        run.Prepare(1, 2);
        run.Promise(2, 1);
        run.Promise(1, 1);
        run.Note("The Promise of a1 arrived twice but counts once, because p1 counts acceptors and not messages.");
        run.Phase2(1, 1, 2);
        return run.End(title, "red");
    }

    public static Story CrashBeforeAccepted(string title)
    {
        var run = Script(["red"]);
        run.Begin(1);
        run.Phase1(1, 1, 2);
        run.Note("a2 crashes between its Promise and the Accept. Its promise is on disk.");
        run.CrashAcceptor(2);
        run.Phase2(1, 2);
        run.CrashAcceptor(2);
        run.Note("a2 crashed again. The value that it accepted is on disk too, and still counts.");
        run.Phase2(1, 1);
        return run.End(title, "red");
    }

    public static Story FlexibleQuorum(string title)
    {
        var run = Script(["red", "blue"], QuorumSystem.Flexible(4, phase1Size: 3, phase2Size: 2));
        run.Note("There are four acceptors. Phase 1 needs three of them, and phase 2 needs two.");
        run.Note("Any three and any two of them have an acceptor in common, because 3 + 2 > 4.");
        run.Begin(1);
        run.Phase1(1, 1, 2, 3);
        run.Phase2(1, 1, 2);
        run.Note("a1 and a2 have chosen red. Every later phase 1 asks three acceptors, so it asks a1 or a2.");
        run.Begin(2);
        run.Phase1(2, 3, 4, 2);
        run.Phase2(2, 3, 4);
        return run.End(title, "red");
    }

    private static ScriptedPaxos Script(IReadOnlyList<string> values, QuorumSystem? quorums = null) =>
        new(new PaxosSetup { Values = values, Quorums = quorums ?? QuorumSystem.Majority(3) });
}
