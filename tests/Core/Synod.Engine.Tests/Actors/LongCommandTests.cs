using System.Buffers;
using System.Text;
using Synod.Engine.Requests;
using Synod.KeyValue;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Leases;
using Synod.KeyValue.Reads;
using Synod.KeyValue.Requests;

namespace Synod.Engine.Tests;

/// <summary>
/// What a node does while one command deletes many keys. In each pause, a serializable read gives the other actors
/// their turns, as their threads would have them.
/// </summary>
public sealed class LongCommandTests
{
    private const int Keys = 1000;
    private const long Large = 1, Held = 2, Other = 3;
    private const long TtlSeconds = 5;

    private static readonly TimeSpan PauseEvery = TimeSpan.FromMilliseconds(100);

    private readonly WholeNode _world = new(static options => options with { StepsBetweenPauses = 200 });

    /// <summary>The revision and the number of keys that the read in each pause has seen.</summary>
    private readonly List<(long Revision, long Count)> _seen = [];

    public LongCommandTests()
    {
        _world.Begin();
        Array.ForEach([Large, Held, Other], id => _world.Node.Submit(GrantOf(id)));
        for (var key = 0; key < Keys; key++)
        {
            var name = Encoding.ASCII.GetBytes($"many{key * 7919 % Keys}");
            _world.Node.Submit(WriteOf(writer => writer.Put(new PutOperation { Key = name, Lease = Large })));
        }
        _world.RunUntil("the keys exist", () => Store.KeyCount > Keys);
        _world.RunUntil("the node keeps its leases", () =>
        {
            var renewal = Renew(Held);
            _world.RunUntil("the renewal is answered", () => renewal.Ended.Count == 1);
            return renewal.State == LeaseState.Alive;
        });
    }

    private OrderedStore Store => _world.Node.State.Store;

    [Theory]
    [InlineData("deletion")]
    [InlineData("revocation")]
    [InlineData("transaction")]
    public void Renewals_and_serializable_reads_pass_and_see_no_part_of_it(string kind)
    {
        var (revision, renewals) = (Store.CurrentRevision, new List<RecordedRenewal>());
        Run(kind == "revocation" ? RevokeOf(Large) : DeletionOf(kind == "transaction"), _ =>
        {
            Assert.All(renewals.SkipLast(1), static renewal => Assert.Equal(LeaseState.Alive, renewal.State));
            renewals.Add(Renew(Held));
        });
        Assert.InRange(renewals.Count, Keys / 64, 2 * Keys);
        Assert.Equal([(revision, Keys)], _seen.Distinct());
        Assert.Equal((revision + 1, 1), (Store.CurrentRevision, Store.KeyCount));
    }

    [Fact]
    public void Writes_linearizable_reads_and_other_reads_wait()
    {
        var (write, reads) = (WholeNode.PutOf(1), new[] { new RecordedRead(true), new RecordedRead(false) });
        Run(DeletionOf(), pause =>
        {
            if (pause == 1)
            {
                _world.Node.Submit(write);
                Array.ForEach(reads, _world.Node.Submit);
            }
            Assert.Equal(0, write.Ended.Count + reads.Sum(static read => read.Ended.Count));
        });
        Endings[] all = [write.Ended, reads[0].Ended, reads[1].Ended];
        _world.RunUntil("all have ended", () => all.All(static ended => ended is { Count: 1, Failure: null }));
    }

    /// <summary>A faster member can have acknowledged these commands.</summary>
    [Fact]
    public void A_renewal_contradicts_no_command_that_is_chosen_and_not_applied()
    {
        RecordedRenewal[] renewals = [];
        Run(RevokeOf(Large), pause =>
        {
            if (pause == 1)
            {
                _world.Node.Submit(RevokeOf(Other));
                _world.Node.Submit(GrantOf(9));
            }
            renewals = pause == 3 ? [Renew(Large), Renew(Other), Renew(9), Renew(Held)] : renewals;
        });
        Assert.Equal(
            [LeaseState.Pending, LeaseState.Pending, LeaseState.Pending, LeaseState.Alive],
            renewals.Select(static renewal => renewal.State));
    }

    [Fact]
    public void A_command_that_outlasts_leases_and_its_own_timeout_ends_neither()
    {
        var began = _world.Now;
        Run(RevokeOf(Large), static _ => { });
        Assert.True(_world.Now - began > TimeSpan.FromSeconds(2 * TtlSeconds));
        for (var turn = 0; turn < 10; turn++)
        {
            _world.Turn();
        }
        Assert.Equal(2, Store.LeaseCount);
    }

    [Fact]
    public void A_fault_in_a_pause_ends_each_request_once()
    {
        var (command, write, pauses) = (DeletionOf(), WholeNode.PutOf(1), 0);
        RecordedRead[] reads = [new(linearizable: true), new(linearizable: false)];
        _world.Node.Submit(command);
        _world.OnPauseEnded = () =>
        {
            if (++pauses == 1)
            {
                _world.Node.Submit(write);
                Array.ForEach(reads, _world.Node.Submit);
            }
            TurnOthers();
            Paxos.Check.That(pauses < 3);
        };
        _world.RunUntil("the fault is reported", () => _world.Node.Fault is not null);
        _world.Turn();
        Assert.All([command.Ended, write.Ended, reads[0].Ended, reads[1].Ended], static e => Assert.Equal(1, e.Count));
    }

    private static RecordedWrite GrantOf(long id) => WriteOf(writer => writer.LeaseGrant(new(id, TtlSeconds)));

    private static RecordedWrite RevokeOf(long id) => WriteOf(writer => writer.LeaseRevoke(id));

    private static RecordedWrite DeletionOf(bool isInTransaction = false) => WriteOf(writer =>
    {
        if (isInTransaction)
        {
            writer.Txn(new TxnShape(0, 1, 0));
        }
        writer.DeleteRange(new DeleteOperation { Key = "many"u8, RangeEnd = "manz"u8, WantPrevious = isInTransaction });
    });

    private static RecordedWrite WriteOf(Action<CommandWriter> write)
    {
        var command = new ArrayBufferWriter<byte>();
        var writer = new CommandWriter(command);
        writer.Begin();
        write(writer);
        return new RecordedWrite(command.WrittenSpan.ToArray());
    }

    private RecordedRenewal Renew(long id)
    {
        var renewal = new RecordedRenewal(id);
        _world.Node.Submit(renewal);
        return renewal;
    }

    private void Run(RecordedWrite command, Action<int> inPause)
    {
        _world.Node.Submit(command);
        TurnOthers();
        var probe = new Probe(this, command, inPause);
        _world.Node.Submit(probe);
        _world.OnPauseEnded = () => _world.Node.Submit(probe);
        _world.Node.ApplyTurn(_world.Now);
        Assert.Equal((1, null, 0), (command.Ended.Count, command.Ended.Failure, _world.Observer.RequestsFailed));
    }

    private void TurnOthers()
    {
        _world.Now += PauseEvery;
        for (var i = 0; i < 3; i++)
        {
            _world.Node.CoreTurn(_world.Now);
            _world.Node.JournalTurn(_world.Now);
        }
    }

    private sealed class Probe(LongCommandTests test, RecordedWrite command, Action<int> inPause)
        : ReadRequest(linearizable: false), IKeyValueSink
    {
        public override void Run(OrderedStore store)
        {
            if (command.Ended.Count > 0)
            {
                return;
            }
            var sink = this;
            var result = store.Range(new RangeQuery { Key = "many"u8, RangeEnd = "manz"u8, Limit = 1 }, ref sink);
            test._seen.Add((result.Revision, result.Count));
            test.TurnOthers();
            inPause(test._seen.Count);
            test.TurnOthers();
        }

        public void Take(in KeyValueView keyValue) => Assert.True(keyValue.Key.SequenceEqual("many0"u8));

        public override void Fail(Failure failure)
        {
        }

        internal override bool MayRunInPause(OrderedStore store) => true;
    }
}
