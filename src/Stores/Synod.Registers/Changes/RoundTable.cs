using Synod.Paxos;
using Synod.Registers.Core;
using Synod.Registers.Queues;

namespace Synod.Registers.Changes;

/// <summary>The registers with a change in progress, their timers, and those whose next round is due.</summary>
internal sealed class RoundTable(RegisterContext context, KeyTurns turns)
{
    private readonly KeyTable<KeyProposer> _keys = new();
    private readonly Queue<KeyProposer> _ready = new();

    public AttemptTable<KeyProposer> Attempts { get; } = new(
        context.DrawTicket(), () => new KeyProposer(context.Configuration, context.Options, context.Expiries));

    public bool HasReady => _ready.Count > 0;

    public KeyProposer? Find(ulong ticket) => Attempts.Find(ticket);

    public KeyProposer? Find(ReadOnlySpan<byte> key, ulong hash) => _keys.Find(hash, key);

    /// <inheritdoc cref="ChangeRounds.Add"/>
    public void Add(ReadOnlyMemory<byte> key, ulong hash, in PendingChange change)
    {
        var proposer = _keys.Find(hash, key.Span);
        if (proposer is null)
        {
            proposer = Attempts.Rent();
            proposer.Begin(key, hash);
            _keys.Add(proposer);
        }
        else if (!change.IsRepair && proposer.Stage != Stage.Idle && proposer.IsRepair)
        {
            // The messages of a repair wait behind long values, and a refused repair rests for several round trips.
            proposer.Proposer.Abandon();
            Queue(proposer);
        }
        proposer.Add(change);
        var takesThisNodeForOwner = proposer.Stage is Stage.Forwarding or Stage.AwaitingTurn
            && change.Id.Node == proposer.Awaited;
        if (proposer.Stage == Stage.Idle || takesThisNodeForOwner)
        {
            Queue(proposer);
        }
    }

    /// <summary>Sets the timer of a register.</summary>
    public void Wait(KeyProposer key, TimeSpan time) => Attempts.SetDue(key, context.Now + time);

    /// <summary>Lets the next round of a register begin in this turn.</summary>
    public void Queue(KeyProposer key)
    {
        key.Stage = Stage.Idle;
        if (!key.IsQueued)
        {
            key.IsQueued = true;
            _ready.Enqueue(key);
        }
    }

    /// <summary>Takes the next register whose round is due; null if there is none.</summary>
    public KeyProposer? TakeReady()
    {
        while (_ready.TryDequeue(out var key))
        {
            // An attempt that has ended meanwhile is no longer marked.
            if (key.IsQueued)
            {
                key.IsQueued = false;
                return key;
            }
        }
        return null;
    }

    /// <inheritdoc cref="ChangeRounds.TakeBack"/>
    public void TakeBack(NodeId peer)
    {
        foreach (var key in Attempts.Active)
        {
            if (key.Awaited == peer)
            {
                // The other nodes take their changes back too, so the next round needs a turn from the new owner.
                context.Collisions.Add(context.Now, key.Hash);
                Queue(key);
            }
        }
    }

    /// <summary>A round has succeeded. The next one follows if further changes wait.</summary>
    public void Proceed(KeyProposer key)
    {
        turns.End(key);
        key.Backoff.Reset();
        key.WasRefused = false;
        if (key.Pending.Length > 0)
        {
            Queue(key);
        }
        else
        {
            Release(key);
        }
    }

    public void Release(KeyProposer key)
    {
        turns.End(key);
        context.Memory.Reserve(key, 0);
        _keys.Remove(key);
        key.End();
        Attempts.Release(key);
    }
}
