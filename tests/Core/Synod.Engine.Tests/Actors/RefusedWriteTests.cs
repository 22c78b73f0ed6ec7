using System.Buffers;
using System.Text;
using Synod.Contracts;
using Synod.Engine.Log;
using Synod.Engine.Requests;
using Synod.KeyValue;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Outcomes;
using Synod.KeyValue.Requests;

namespace Synod.Engine.Tests;

/// <summary>
/// Writes on a node that refuses long ones. A request for <see cref="WholeNode.Node"/> passes no check, like one that
/// another member has admitted.
/// </summary>
public sealed class RefusedWriteTests
{
    /// <summary>It counts as 1,000 short keys.</summary>
    private static readonly string s_longKey = new('l', 999 * 512);

    private readonly WholeNode _node = new(static options => options with { RefusesLongWrites = true });
    private readonly Opening _session = new();

    public RefusedWriteTests()
    {
        _node.Begin();
        _node.Node.Submit(_session);
        _node.RunUntil("the session is open", () => _session.Id != 0);
        PutLongKey();
    }

    [Fact]
    public void A_late_attempt_of_a_refused_numbered_write_does_not_run()
    {
        Assert.Equal(StoreError.WriteTooLong, Run(LongDeletion(1), _node.KeyValue.Submit).Error);
        Assert.Equal(StoreError.RequestTooLarge, Run(LongDeletion(1), _node.Node.Submit).Error);
        Assert.Equal(StoreError.WriteTooLong, Run(LongDeletion(1), _node.KeyValue.Submit).Error);
        Assert.Equal(2, _node.Node.State.Store.KeyCount);
    }

    [Fact]
    public void The_retry_of_a_write_that_was_done_is_never_refused()
    {
        Assert.IsType<TxnOutcome>(Run(LongDeletion(1), _node.Node.Submit).Outcome);
        PutLongKey();
        Assert.IsType<TxnOutcome>(Run(LongDeletion(1), _node.KeyValue.Submit).Outcome);

        var later = Id(1 + ClientSessionTable.OutcomesMax);
        Run(new Write(WholeNode.PutOf(1).Command) { Client = later }, _node.Node.Submit);
        Assert.Equal(Failure.OutcomeForgotten, Run(LongDeletion(1), _node.KeyValue.Submit).Failure);
        Assert.Equal(2, _node.Node.State.Store.KeyCount);
    }

    [Fact]
    public void A_burst_of_puts_on_small_leases_is_not_refused()
    {
        const int Leases = 128;
        const int Bursts = 210; // Their keys exceed what the node admits to one lease without a look into the store.
        var writes = Enumerable.Range(1, Leases)
            .Select(static id => new Write(CommandOf(writer => writer.LeaseGrant(new(id, 600))))).ToList();
        writes.AddRange(Enumerable.Range(0, Bursts).Select(static number => Puts($"{number}", static _ => 1)));
        writes.Add(Puts("each", static place => place + 1));
        writes.ForEach(_node.KeyValue.Submit);
        _node.RunUntil("all writes have ended", () => writes.TrueForAll(static write => write.HasEnded));
        Assert.Equal(2 + ((Bursts + 1) * Leases), _node.Node.State.Store.KeyCount);

        static Write Puts(string prefix, Func<int, long> leaseOf) => new(CommandOf(writer =>
        {
            writer.Txn(new TxnShape(0, Leases, 0));
            for (var i = 0; i < Leases; i++)
            {
                writer.Put(new PutOperation { Key = Encoding.UTF8.GetBytes($"{prefix}/{i}"), Lease = leaseOf(i) });
            }
        }));
    }

    private static byte[] CommandOf(Action<CommandWriter> write)
    {
        var command = new ArrayBufferWriter<byte>();
        var writer = new CommandWriter(command);
        writer.Begin();
        write(writer);
        return command.WrittenSpan.ToArray();
    }

    private ClientCommandId Id(ulong sequence) => new(_session.Id, sequence);

    private void PutLongKey() => Run(new Write(WholeNode.PutOf(1, s_longKey).Command), _node.KeyValue.Submit);

    private Write LongDeletion(ulong sequence) => new(CommandOf(static writer =>
    {
        writer.Txn(new TxnShape(0, 101, 0));
        for (var i = 0; i < 101; i++)
        {
            writer.DeleteRange(new DeleteOperation { Key = "l"u8, RangeEnd = "m"u8 });
        }
    }))
    { Client = Id(sequence) };

    private Write Run(Write write, Action<Write> submit)
    {
        submit(write);
        _node.RunUntil("the write has ended", () => write.HasEnded);
        return write;
    }

    private sealed class Write(ReadOnlyMemory<byte> command) : WriteRequest(command)
    {
        public StoreOutcome? Outcome { get; private set; }

        public Failure? Failure { get; private set; }

        public StoreError? Error => (Outcome as ErrorOutcome)?.Error;

        public bool HasEnded => Outcome is not null || Failure is not null;

        public override void Applied(Outcome outcome, OrderedStore store) =>
            Outcome = StoreOutcome.FromBytes(outcome.ToBytes());

        public override void Fail(Failure failure) => Failure = failure;
    }

    private sealed class Opening : OpenClientSessionRequest
    {
        public ulong Id { get; private set; }

        public override void Opened(ulong session) => Id = session;

        public override void Fail(Failure failure) => Assert.Fail($"{failure}");
    }
}
