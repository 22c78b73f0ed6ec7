using Synod.Paxos;
using Synod.Registers.Contents;
using Synod.Registers.Reads;
using Synod.Registers.Requests;

namespace Synod.Registers.Transactions;

/// <summary>Reads all registers of a <see cref="ComputeRequest"/> once.</summary>
internal sealed class StateReads(
    TransactionExchange exchange, StepOwner owner, ClientTransaction client, Ballot? holder)
{
    private int _sent;
    private int _awaited;

    /// <summary>The states, in the order of the request's keys.</summary>
    public RegisterView[] States { get; } = new RegisterView[client.Request.Keys.Count];

    public RegisterFailure? Failure { get; private set; }

    /// <summary>The bytes of the payloads.</summary>
    public long Bytes { get; private set; }

    /// <summary>Whether a read has waited for a round or a transaction.</summary>
    public bool HaveWaited { get; private set; }

    public void Take(StepRead read)
    {
        HaveWaited |= read.HasQueued || read.AwaitedTransaction is not null;
        var bytes = read.State.Payload?.Length ?? 0;
        (_awaited, States[read.Index], Bytes) = (_awaited - 1, read.State, Bytes + bytes);
        var refusal = client.Hold(bytes);
        Failure ??= read.Failure ?? refusal;
    }

    /// <summary>Takes all states at once, so that no read is needed.</summary>
    public void TakeAll(RegisterView[] states)
    {
        states.CopyTo(States, 0);
        _sent = states.Length;
        Bytes = states.Sum(static state => (long)(state.Payload?.Length ?? 0));
        Failure = client.Hold(Bytes);
    }

    /// <summary>Sends further reads. Returns whether all have ended.</summary>
    public bool Continue()
    {
        var request = (ComputeRequest)client.Request;
        while (Failure is null && _sent < States.Length && _awaited < TransactionExchange.ReadsInFlightMax
            && owner.Window.HasRoom)
        {
            var read = new StepRead(exchange, owner, request.Keys[_sent], request.ReadsTimeToLive, holder)
            {
                Index = _sent,
            };
            (_sent, _awaited) = (_sent + 1, _awaited + 1);
            client.Send(owner.Window.Add(read), hasDeadline: true);
            client.ProlongIfFull(owner.Window);
        }
        return _awaited == 0;
    }
}

/// <summary>
/// Reads several registers at one moment without a write. It first asks the <see cref="SnapshotExchange"/>. If that has
/// no result, it reads them one by one. If two passes find the same versions, all these states existed together
/// between the passes.
/// </summary>
internal sealed class SnapshotRead(TransactionExchange exchange, ClientTransaction client) : StepOwner(exchange)
{
    /// <summary>After this many passes, the request locks its registers. Otherwise writers could starve it.</summary>
    private const int PassesMax = 4;

    /// <summary>It also does so after this part of its time, because locks need the rest on a long link.</summary>
    private const double PassesShare = 0.2;

    /// <summary>
    /// With so few keys, it also does so when it has needed longer than two undisturbed passes. A read has no place in
    /// the queue, so each further pass could wait again. Locks on many keys cost more than that.
    /// </summary>
    private const int FewKeysMax = 16;

    private readonly long _risesBefore = exchange.Rises;
    private WatchedState[]? _before;
    private StateReads? _reads;
    private int _passes;

    /// <summary>Whether the states of the last pass are known to be of one moment.</summary>
    private bool _isSnapshot;

    /// <summary>Whether the states come from the <see cref="SnapshotExchange"/>.</summary>
    private bool _isCompared;

    public void Begin() =>
        client.Send(new SnapshotRequest(Exchange, this, (ComputeRequest)client.Request), hasDeadline: true);

    public override void Take(RegisterRequest ended)
    {
        if (ended is StepRead read)
        {
            _reads!.Take(read);
        }
        else if (((SnapshotRequest)ended).States is { } states)
        {
            _reads = new StateReads(Exchange, this, client, holder: null);
            _reads.TakeAll(states);
            _isCompared = true;
        }
    }

    public override void Continue()
    {
        _reads ??= new StateReads(Exchange, this, client, holder: null);
        if (!_reads.Continue())
        {
            return;
        }
        var states = _reads.States;
        if (_reads.Failure is null && !_isSnapshot && MayBeRemoved(states))
        {
            Exchange.Begin(client);
        }
        else if (_reads.Failure is not null || _isCompared || states.Length == 1 || IsUnchanged(states))
        {
            _isSnapshot = _reads.Failure is null;
            if (_isSnapshot && (client.WaitsForResults(this, states) || client.WaitsForProcessor(this)))
            {
                return;
            }
            if ((_reads.Failure ?? client.Compute(states, out _)) is { } failure)
            {
                client.FailWith(failure);
                return;
            }
            client.End([], hasCommitted: true);
        }
        else if (++_passes == PassesMax || IsLateBehindWriters(_reads))
        {
            Exchange.Begin(client);
        }
        else
        {
            client.Hold(-_reads.Bytes);
            (_before, _reads) = (Array.ConvertAll(states, static state => WatchedState.Of(state)), null);
            Continue();
        }
    }

    /// <summary>A slow link alone is no reason to lock, because a full store has no room for locks.</summary>
    private bool IsLateBehindWriters(StateReads reads)
    {
        var haveChanged = _before is not null;
        return (haveChanged && client.HasUsed(PassesShare))
            || ((haveChanged || reads.HaveWaited) && reads.States.Length <= FewKeysMax && IsDelayed());
    }

    private bool IsDelayed() => Exchange.Serving is { Context: var context }
        && context.Now - client.Request.Arrival
            > context.Options.ForwardPatience + (context.Owners.TimeOfRequest(context.Self) * 2);

    /// <summary>Whether a majority can have removed a tombstone that the passes or a watch needed.</summary>
    private bool MayBeRemoved(RegisterView[] states) => Exchange.Rises > 0 && client.Request.Keys
        .Where((_, i) => states[i].Version == 0)
        .Any(key => Exchange.Rises != _risesBefore
            || Exchange.Serving?.Context.Watches.HasOlder(KeyHash.Of(key.Span), Exchange.Rises) != false);

    private bool IsUnchanged(RegisterView[] states)
    {
        for (var i = 0; i < _before?.Length; i++)
        {
            if (!_before[i].IsUnchanged(states[i].Version))
            {
                return false;
            }
        }
        return _before is not null;
    }
}
