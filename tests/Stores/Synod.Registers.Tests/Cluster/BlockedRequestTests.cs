using System.Text;
using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Paxos.Transactions;
using Synod.Registers.Contents;
using Synod.Registers.Messages;
using Synod.Registers.Requests;
using Synod.Registers.Transactions;

namespace Synod.Registers.Tests.Cluster;

/// <summary>Node 3 has locked "a" and staged a write in "b", and sends no further step.</summary>
public sealed class BlockedRequestTests
{
    private static readonly NodeId Coordinator = new(3);
    private static readonly Ballot Transaction = new(900, Coordinator, 1);

    private readonly TestCluster _cluster = new();

    public BlockedRequestTests()
    {
        _cluster.Pass(10);
        var write = TransactionCodec.Encode(new ChangeResult { Writes = true, Payload = "new"u8.ToArray() }, 1001);
        Choose("a", round: 1000, new TransactionState(new Intent(Transaction, null, null), null));
        Choose("b", round: 1000, new TransactionState(new Intent(Transaction, Value.FromText("a"), write), null));
    }

    [Fact]
    public void A_waiting_read_is_repeated_only_now_and_then()
    {
        var packets = 0;
        _cluster.Network.Passes = (from, _, _) =>
        {
            packets += from == new NodeId(1) ? 1 : 0;
            return true;
        };

        var read = BeginRead();
        _cluster.Pass(100);

        Assert.False(read.HasEnded);
        Assert.InRange(packets, 2, 20);
    }

    [Fact]
    public void A_stop_ends_the_waiting_requests()
    {
        var (read, change) = (BeginRead(), _cluster.Begin(1, "a", "set x"));
        _cluster.Pass(15);

        _cluster[1].Stop();
        _cluster.Step();

        Assert.Equal((RegisterFailure.NotServing, true), (read.Failure, change.HasEnded));
    }

    [Fact]
    public void A_transaction_that_must_not_wait_fails_and_releases_its_registers()
    {
        var request = new TestChanges("set x", "0", "b", "c", "d", "e") { Waits = false };

        _cluster[1].Submit(request);
        _cluster.Run(() => request.HasEnded, stepsMax: 100);

        Assert.Equal(RegisterFailure.TooManyRequests, request.Failure);
        Assert.Equal("y", _cluster.Change(2, "0", "append y"));
    }

    /// <summary>Without its keys, a recovery would forget the record and then discard the committed write.</summary>
    [Fact]
    public void A_commit_record_that_cannot_be_read_is_not_taken_for_an_empty_one()
    {
        var cutKeys = new Value(new byte[] { 9 });
        Choose("a", round: 1001, new TransactionState(null, [new CommitRecord(Transaction, cutKeys)]));
        _cluster.Kill(3);

        var read = BeginRead();
        _cluster.Pass(300);

        Assert.NotEqual(0, _cluster[1].Counters.Recoveries);
        Assert.Null(read.State);
    }

    [Fact]
    public void A_request_fails_as_not_done_if_its_time_ends_while_it_waits()
    {
        var read = BeginRead();
        read.Deadline = _cluster.Now + TimeSpan.FromMilliseconds(50);

        _cluster.Run(() => read.HasEnded, stepsMax: 100);

        Assert.Equal((RegisterFailure.TooManyRequests, 1), (read.Failure, _cluster[1].Counters.Failed));
    }

    [Theory]
    [InlineData(false, false, 200)]
    [InlineData(true, false, 2500)]
    [InlineData(false, true, 0)]
    public void A_waiting_node_aborts_the_transaction_the_sooner_the_less_it_hears_of_the_coordinator(
        bool isHeard, bool isDown, int milliseconds)
    {
        var (read, began) = (BeginRead(), _cluster.Now);
        _cluster.Network.Passes = (from, to, _) => from != Coordinator || (isHeard && to == new NodeId(1));
        _cluster.Pass(5);
        if (isDown)
        {
            _cluster.Kill(3);
        }

        while (!read.HasEnded && isHeard)
        {
            _cluster.Read(3, "other");
        }
        _cluster.Run(() => read.HasEnded);

        Assert.InRange((_cluster.Now - began).TotalMilliseconds, milliseconds, milliseconds + 50);
        Assert.Equal((null, null, 1), (read.Failure, read.Text, _cluster[1].Counters.Recoveries));
    }

    [Theory]
    [InlineData("b", true)]
    [InlineData("a", false)]
    public void A_read_of_several_keys_locks_them_if_it_has_waited_long(string key, bool waits)
    {
        var read = new TestComputation(isReadOnly: true, key, "c");
        _cluster[1].Submit(read);
        _cluster.Pass(80);
        Assert.Equal(waits, !read.HasEnded);

        _cluster.Kill(3);
        _cluster.Run(() => read.HasEnded);

        Assert.Equal(waits, read.HasLocked);
    }

    /// <summary>A new request can be the first to return to its key while the older ones are repeated.</summary>
    [Theory]
    [InlineData(false, 100)]
    [InlineData(true, 60)]
    public void New_requests_do_not_restart_the_wait_for_a_frozen_coordinator(bool changes, int millisecondsBetween)
    {
        _cluster.Network.PlaceAt(20, 0, 0);
        _cluster.Network.Isolate(Coordinator, silently: true);

        for (var passed = 0; passed < 1000; passed += millisecondsBetween)
        {
            _cluster[1].Submit(changes ? new TestChange("b", "set x") : new TestRead("b"));
            _cluster.Pass(millisecondsBetween);
        }

        Assert.NotEqual(0, _cluster[1].Counters.Recoveries);
    }

    private TestRead BeginRead()
    {
        var read = new TestRead("b");
        _cluster[1].Submit(read);
        return read;
    }

    private void Choose(string key, ulong round, TransactionState state)
    {
        var packet = new ByteWriter();
        new RegisterPacketHeader(1, 1).Write(packet);
        packet.U8((byte)MessageKind.Accept);
        packet.U64(1);
        packet.U64(round);
        packet.U64(0);
        packet.Bytes(Encoding.UTF8.GetBytes(key));
        packet.Bytes(new RegisterContent { Version = round, Transactions = state }.Write().Span);
        _cluster.Network.Forge(Coordinator, new NodeId(1), packet.Span);
        _cluster.Network.Forge(Coordinator, new NodeId(2), packet.Span);
        _cluster.Pass(3);
    }
}
