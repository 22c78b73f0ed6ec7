using Synod.Contracts;
using Synod.Engine.Log;
using Synod.Paxos;
using Synod.Paxos.Multi;
using Synod.Storage.Journals;

namespace Synod.Engine.Tests;

/// <summary>
/// A promise outlives the segment that it was written to: the next segment opens with it. Only learned decrees follow
/// the promise here, because a later acceptance would be a promise as well.
/// </summary>
public sealed class CarriedPromiseTests
{
    private const int Turns = 300;
    private static readonly NodeId Self = new(1);
    private static readonly Sender Two = new(new NodeId(2), 1, 1);
    private static readonly Configuration Members = Configuration.OfMajority(3);
    private static readonly Instant Now = new(1_000_000_000);

    /// <summary>A segment holds few batches, and a batch one long decree or a few short ones.</summary>
    private static readonly JournalOptions Small = new()
    {
        Identity = new DataIdentity(17),
        SegmentBytes = 8 << 10,
        BatchBytesMax = 2 << 10,
        WriteBytesMax = 2 << 10,
        CarryBytesMax = 256,
    };

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 20)];

    [Checklist("6")]
    [Theory]
    [Trait("Category", "Slow")]
    [MemberData(nameof(Seeds))]
    public void Every_durable_promise_is_found_after_a_crash_at_any_time(int seed)
    {
        var random = new Random(seed);
        var disk = new MemoryDisk();
        var mailboxes = Mailboxes();
        var (host, replica, journal, _) = Open(disk, mailboxes, Slot.Zero);
        var promises = new List<(ulong Record, Ballot Ballot)>();
        for (var turn = 1; turn <= Turns; turn++)
        {
            for (var inputs = random.Next(1, 4); inputs > 0; inputs--)
            {
                switch (random.Next(3))
                {
                    case 0:
                        host.Trim(host.ChosenUpTo);
                        break;
                    case 1:
                        var ballot = new Ballot(host.Promised.Round + 1, Two.Node, 1);
                        replica.Step(Now, Two, new Prepare(ballot, new Slot(1)), host.Output);
                        promises.Add((host.Output.LastRecord, ballot));
                        break;
                    default:
                        var bytes = random.Next(3) * host.CommandBytesMax / 2;
                        var decree = new Decree(DecreeKind.Command, new Value(new byte[bytes]));
                        replica.Step(Now, Two, new Learn(host.ChosenUpTo.Next, decree), host.Output);
                        break;
                }
            }
            host.Finish(Now, 0);
            host.EndTurn(Now);
            journal.Turn(Now);
            host.TakeJournalEvents(Now);

            var (restarted, _, _, durable) = Open(disk.Copy(), Mailboxes(), host.TrimmedUpTo);
            var expected = promises.LastOrDefault(promise => promise.Record <= durable).Ballot;
            Assert.True(restarted.Promised >= expected, $"turn {turn}: {restarted.Promised} instead of {expected}");
        }
        Assert.True(journal.SegmentsRemoved > 5);
    }

    private static JournalMailboxes Mailboxes() =>
        new(Small, static () => { }, new Mailbox<JournalEvent>(100, static () => { }));

    /// <summary>Starts a node's log from a disk and a snapshot.</summary>
    private static (LogHost Host, Replica Replica, Journal Journal, ulong LastRecord) Open(
        MemoryDisk disk, JournalMailboxes mailboxes, Slot snapshot)
    {
        var replica = new Replica(Self, Members, LogHost.Within(Small, new ReplicaOptions()));
        var output = new ReplicaOutput();
        if (snapshot != Slot.Zero)
        {
            replica.RecoverSnapshot(snapshot);
        }
        var recovery = new LogRecovery(replica, output, static _ => { });
        var journal = Journal.Open(disk, Small, recovery, mailboxes, static () => { });
        var host = recovery.Complete(journal.Report.LastNumber, 0, mailboxes, new ScriptedPeers());
        return (host, replica, journal, journal.Report.LastNumber);
    }
}
