using Synod.Explorer.Stories.Wrong;

namespace Synod.Explorer.Stories;

/// <summary>
/// Bugs of well-known implementations. Each scenario runs twice: with a faulty class, and with the real one.
/// </summary>
public static class BugStories
{
    /// <summary>The example of docs/learn-paxos/basic-paxos.md: why a promise must be on disk.</summary>
    public static BugStory ForgottenPromise { get; } = new(
        "acceptors keep their state only in memory, and lose it in a crash",
        "an acceptor writes its promises and accepted values to disk",
        Setup("red", "blue") with { MakeDisk = _ => new VolatileDisk() },
        Setup("red", "blue"),
        run =>
        {
            run.Begin(1);
            run.Phase1(1, 1, 2);
            run.Begin(2);
            run.Phase1(2, 2, 3);
            run.Note("a2 has promised p2 to ignore ballots below 1.p2. Now a2 crashes.");
            run.CrashAcceptor(2);
            run.Note("The Accept of p1 under 1.p1 was slow, and arrives only now.");
            run.Phase2(1, 1, 2);
            run.Phase2At(2, 2, 2, 3);
        })
    {
        WhyItFails =
            "A quorum told p2 that no value was accepted, so p2 proposed its own. It relied on the promise of a2 to "
            + "ignore 1.p1, but a2 had lost that promise.",
        WhyItWorks = "a2 reads its promise of 1.p2 from disk, and ignores 1.p1. Only blue can be chosen.",
    };

    /// <summary>Bug P1 of the checklist.</summary>
    public static BugStory BallotReuse { get; } = new(
        "a proposer does not write its ballot to disk, and begins at round 1 again after a crash",
        "a proposer writes its ballot to disk before it sends the Prepare, and its next ballot is higher",
        Setup("red", "blue") with { MakeProposer = (self, all) => new ForgetsMarkProposer(self, all) },
        Setup("red", "blue"),
        run =>
        {
            run.Begin(1);
            run.Phase1(1, 1, 2);
            run.Accept(1, 2);
            run.Note("Only a2 has received the Accept when p1 crashes. The next client of p1 wants green.");
            run.CrashProposer(1, "green");
            run.Begin(1);
            run.Phase1(1, 1, 3);
            run.Phase2(1, 1, 3);
            run.Note("l1 has learned green, and tells the client. Later p2 asks a2 and a3.");
            run.Begin(2);
            run.Phase1(2, 2, 3);
            run.Phase1UntilEnough(2, 2, 3);
            run.Phase2At(2, 2, 2, 3);
        })
    {
        WhyItFails =
            "p2 found two values under ballot 1.p1. It could not know which one was chosen, and took the first. A "
            + "ballot must have only one value, even after a crash.",
        WhyItWorks =
            "green was proposed under 2.p1, which is higher than 1.p1, so p2 knows that green is the newer value. The "
            + "real p2 would also stop with an alarm if it found two values under one ballot.",
    };

    /// <summary>Bug P2 of the checklist.</summary>
    public static BugStory TimedOutAccept { get; } = new(
        "after a timeout a proposer sends another value under the same ballot",
        "after an Accept with an unknown result a proposer begins a new ballot with phase 1",
        Setup("red", "green") with { MakeProposer = (self, all) => new ReusesBallotProposer(self, all) },
        Setup("red", "green"),
        run =>
        {
            run.Begin(1);
            run.Phase1(1, 1, 2);
            run.Accept(1, 1);
            run.LoseFrom(1, "Accepted 1.p1 red");
            run.Note("p1 gets no answer in time, and tells its client that the result is unknown.");
            run.Note("The next client of p1 wants blue.");
            run.ChangeValue(1, "blue");
            run.Phase1UntilEnough(1, 2, 3);
            run.Phase2(1, 2, 3);
            run.Note("l1 has learned the chosen value, and tells the client. Later p2 asks a1 and a2.");
            run.Begin(2);
            run.Phase1(2, 1, 2);
            run.Phase1UntilEnough(2, 1, 2);
            run.Phase2At(2, 2, 1, 2);
        })
    {
        WhyItFails =
            "The client was told that blue is chosen, but blue is lost. p2 found red and blue under the same ballot, "
            + "and took the first.",
        WhyItWorks =
            "The Accept under 1.p1 cannot be taken back, so 1.p1 keeps the value red. The next proposal of p1 has a "
            + "new ballot, which later proposers can tell from the old one. p1 proposes its first value again, so the "
            + "second client is told red.",
    };

    /// <summary>Bug P3 of the checklist.</summary>
    public static BugStory AnswerBeforeDisk { get; } = new(
        "an acceptor answers a repeated Prepare from memory while the first write is still in progress",
        "each answer waits until its record is on disk, also the answer to a repeated message",
        Setup("red", "blue") with { MakeAcceptor = self => new UnsyncedRepeatAcceptor(self) },
        Setup("red", "blue"),
        run =>
        {
            run.Begin(1);
            run.Phase1(1, 1, 2);
            run.Begin(2);
            run.Phase1(2, 3);
            run.Note("a2 writes its promise to p2 slowly. p2 gets no answer, and asks again.");
            run.Prepare(2, 2, held: true);
            if (run.Prepare(2, 2, held: true))
            {
                run.Promise(2, 2);
            }
            run.Note("The power fails before the write is complete. Then the late Accept of p1 arrives.");
            run.CrashAcceptor(2);
            run.Phase2(1, 1, 2);
            run.Phase1UntilEnough(2, 2, 3);
            run.Phase2At(2, 2, 2, 3);
        })
    {
        WhyItFails =
            "p2 relied on a promise that was on no disk. a2 accepted red after it had promised not to.",
        WhyItWorks =
            "a2 had not answered p2 before the crash, so it broke no promise. p2 asked again, and found red.",
    };

    /// <summary>Bug P4 of the checklist.</summary>
    public static BugStory PromiseRegression { get; } = new(
        "an acceptor writes an accepted value together with its older promise",
        "to accept a value under a ballot is also a promise for that ballot, and both are written to disk",
        Setup("red", "blue") with { MakeAcceptor = self => new LowersPromiseAcceptor(self) },
        Setup("red", "blue"),
        run =>
        {
            run.Begin(1);
            run.Phase1(1, 1, 2);
            run.Begin(2);
            run.Phase1(2, 2, 3);
            run.Note("a1 has promised only 1.p1. Now it accepts a value under the higher ballot 1.p2.");
            run.Phase2(2, 1, 3);
            run.CrashAcceptor(1);
            run.Note("blue is chosen. The Accept of p1 under the lower ballot arrives late.");
            run.Accept(1, 1);
            run.Note("p1 has no quorum for red, and tries again.");
            run.Begin(1);
            run.Phase1(1, 1, 2);
            run.Phase2At(2, 1, 1, 2);
        })
    {
        WhyItFails =
            "After the crash a1 had a lower promise than before. It replaced blue, which was already chosen, with red.",
        WhyItWorks = "a1 ignores the late Accept, and p1 finds blue.",
    };

    private static PaxosSetup Setup(params string[] values) => new() { Values = values, Learners = 2 };
}
