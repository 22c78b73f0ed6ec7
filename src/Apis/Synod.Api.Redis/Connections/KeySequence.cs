using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Protocol;
using Synod.Api.Redis.Transactions;
using Synod.Registers;
using Synod.Registers.Requests;

namespace Synod.Api.Redis.Connections;

/// <summary>
/// Commands of one batch on the same key, in their order. One change of the register runs all of them, so a pipeline of
/// many commands on one key costs one round. If all of them only read, one read answers them.
/// </summary>
internal sealed class KeySequence(CommandBatch batch) : ICallGroup
{
    private readonly CommandBatch _batch = batch;

    /// <summary>The most commands of a change.</summary>
    private const int CallsMax = 256;

    /// <summary>A change takes no further command above this size.</summary>
    private const int BytesMax = 64 << 10;

    private int _bytes;
    private bool _isClosed;

    /// <summary>The commands.</summary>
    public List<IKeyCall> Calls { get; } = [];

    /// <summary>Whether there is only one command.</summary>
    public bool HasOneCall => Calls.Count == 1;

    public Retry Retry { get; private set; }

    /// <summary>Whether all commands only read. Outside a transaction, the connection computes them.</summary>
    public bool IsRead => Calls.TrueForAll(static call => call.IsRead);

    /// <summary>Whether all commands are <see cref="CommandSpec.IsLight"/>.</summary>
    public bool IsLight => Calls.TrueForAll(static call => call.IsLight);

    /// <summary>Adds a command, unless it has to wait for those before it.</summary>
    public bool TryAdd(IKeyCall call)
    {
        var bytes = call.Command.Bytes.Length;
        if (_isClosed || (Calls.Count > 0 && (call.MustRunAlone || _bytes + bytes > BytesMax)))
        {
            _isClosed = true;
            return false;
        }
        Calls.Add(call);
        _bytes += bytes;
        _isClosed = call.MustRunAlone || Calls.Count == CallsMax;
        return true;
    }

    /// <summary>Creates the request that runs all commands.</summary>
    public RegisterRequest CreateRequest(WorkShare share) => IsRead
        ? new Read(this, Calls[0].Key)
        : new Change(this, Calls[0].Key, share.Limit(HasOneCall ? Calls[0].Command.Bytes : EncodePipeline()));

    private byte[] EncodePipeline()
    {
        var first = Calls[0].Command.Arguments;
        var arguments = new ReadOnlyMemory<byte>[2 + Calls.Count];
        (arguments[0], arguments[1]) = (PipelineChange.Name, Calls[0].Key);
        for (var i = 0; i < Calls.Count; i++)
        {
            arguments[2 + i] = Calls[i].Command.Bytes;
        }
        return Command.Of(first.Protocol, first.Now, arguments).Bytes;
    }

    private void Done(ReadOnlyMemory<byte> outcome)
    {
        if (WorkShare.IsExceeded(outcome))
        {
            Retry = Retry.InSmallerGroups;
            _batch.RequestEnded();
            return;
        }
        if (!HasOneCall && outcome.Span.SequenceEqual(RedisChanges.AnswerTooLong))
        {
            Fail(RegisterFailure.TooLarge);
            return;
        }
        // An error in place of the answers belongs to all commands.
        var isError = outcome.Span[0] == (byte)'-';
        var next = 0;
        foreach (var call in Calls)
        {
            call.TakeAnswer(isError || HasOneCall ? outcome : PartChange.TakeBulk(outcome, ref next));
        }
        _batch.RequestEnded();
    }

    private void Fail(RegisterFailure failure)
    {
        if (!HasOneCall && failure is RegisterFailure.TooLarge or RegisterFailure.NoMemory)
        {
            Retry = Retry.OneByOne;
        }
        else
        {
            Calls.ForEach(call => call.TakeFailure(failure));
        }
        _batch.RequestEnded();
    }

    private sealed class Change(KeySequence sequence, ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> change)
        : ChangeRequest(key, change)
    {
        internal override ChangeWindow? Window => sequence._batch.Window;

        internal override int CreatedBytes => sequence.IsLight
            ? 0 : sequence.Calls.Max(static call => RedisChanges.LengthCreatedBy(call.Command.Bytes));

        public override void Done(ReadOnlyMemory<byte> outcome) => sequence.Done(outcome);

        public override void Fail(RegisterFailure failure) => sequence.Fail(failure);
    }

    private sealed class Read(KeySequence sequence, ReadOnlyMemory<byte> key) : ReadRequest(key)
    {
        public override bool ReadsTimeToLive => sequence.Calls.Exists(static call => ((KeyRead)call).ReadsTimeToLive);

        public override void Done(in RegisterView state)
        {
            foreach (var call in sequence.Calls)
            {
                ((KeyRead)call).TakeState(state);
            }
            sequence._batch.RequestEnded();
        }

        public override void Fail(RegisterFailure failure) => sequence.Fail(failure);
    }
}
