using System.Runtime.InteropServices;
using Synod.Paxos;
using Synod.Paxos.Functional;
using Synod.Paxos.Registers;
using Synod.Registers.Core;
using Synod.Registers.Expiry;

namespace Synod.Registers.Changes;

/// <summary>What a <see cref="KeyProposer"/> waits for.</summary>
internal enum Stage : byte
{
    /// <summary>For the next round to begin.</summary>
    Idle,

    /// <summary>For promises.</summary>
    Preparing,

    /// <summary>For a bound on the age of the time to live, or for the processor. Phase 1 is complete.</summary>
    Prepared,

    /// <summary>For acceptances.</summary>
    Proposing,

    /// <summary>For the end of the random wait after a refusal.</summary>
    BackingOff,

    /// <summary>For the end of the turn that this node has granted.</summary>
    Yielding,

    /// <summary>For a turn from the owner.</summary>
    AwaitingTurn,

    /// <summary>For the outcomes of changes that another node proposes.</summary>
    Forwarding,
}

/// <summary>
/// Proposes the changes of one register. It runs one round at a time, which the pending changes share. At the owner of
/// a contended key, they are the queue of that key.
/// </summary>
internal sealed class KeyProposer(
    Configuration configuration, RegisterOptions options, ExpiryClock expiries) : Attempt, IKeyEntry<KeyProposer>
{
    private readonly List<PendingChange> _pending = [];

    /// <inheritdoc/>
    public ReadOnlyMemory<byte> Key { get; private set; }

    /// <inheritdoc/>
    public ulong Hash { get; private set; }

    /// <inheritdoc/>
    public KeyProposer? Next { get; set; }

    /// <summary>The proposer's state in the current round.</summary>
    public RegisterProposer Proposer { get; } = new(configuration);

    /// <summary>The random wait after refusals.</summary>
    public Backoff Backoff { get; } = new(options.BackoffMin, options.BackoffMax);

    /// <summary>The ages of the register's time to live.</summary>
    public AgeReports Ages { get; } = new(expiries, configuration.Voters.Count);

    /// <summary>When the last Prepare or Accept was sent to each voter.</summary>
    public Repetitions Repetitions { get; } = new(configuration);

    /// <summary>Whether only repairs wait.</summary>
    public bool IsRepair => _pending.TrueForAll(static change => change.IsRepair);

    public RepairPromises Repair { get; } = new(configuration);

    /// <summary>What it waits for.</summary>
    public Stage Stage { get; set; }

    /// <summary>Whether the next round begins in this turn.</summary>
    public bool IsQueued { get; set; }

    /// <summary>Whether the last attempt was refused, which means that another node changes the register too.</summary>
    public bool WasRefused { get; set; }

    /// <summary>The owner that has granted the current round as a turn, or none.</summary>
    public NodeId TurnFrom { get; set; }

    /// <summary>The node whose blocked request the current round moves up to the first place, or none.</summary>
    public NodeId CallsNext { get; set; }

    /// <summary>The Accept of the current round, to send it again.</summary>
    public Accept Accept { get; private set; }

    /// <summary>Its value as a patch of the value that phase 1 has found; null if it travels whole.</summary>
    public Patch? Patch { get; private set; }

    /// <summary>The ballot under which the same long value was proposed before, or none.</summary>
    public Ballot KnownBallot => Patch is { Pieces.IsEmpty: true } patch ? patch.Base : Ballot.None;

    /// <summary>The basis of that Accept until a peer confirms its condition. Otherwise null.</summary>
    public Ballot? Basis { get; set; }

    /// <summary>
    /// What this node's acceptor had accepted before the Prepare. A peer with the same value does not send it.
    /// </summary>
    public RegisterState Known { get; set; }

    /// <summary>The highest horizon of the acceptors that lack the register, in the current round.</summary>
    public ulong Horizon { get; set; }

    /// <summary>Whether a pending change was proposed or forwarded before.</summary>
    public bool HasSentChanges => _pending.Exists(static change => change.FirstRound is not null);

    /// <summary>See <see cref="RegisterMemory.Reserve"/>.</summary>
    public int ReservedBytes { get; set; }

    /// <summary>The peer that this node waits for while it has no round, or none.</summary>
    public NodeId Awaited
    {
        get => Stage is Stage.Forwarding or Stage.AwaitingTurn or Stage.Yielding ? field : NodeId.None;
        private set;
    }

    /// <summary>Since when it waits for that peer.</summary>
    public Instant WaitsSince { get; set; }

    /// <summary>Whether a pending change still waits for the answer of the other node.</summary>
    public bool AwaitsOutcomes => _pending.Exists(static change => change.AwaitsOutcome);

    /// <summary>How many of the pending changes take part in the current round. They are the first ones.</summary>
    public int InRound { get; set; }

    /// <summary>All pending changes, in order. The span is valid until one is added or removed.</summary>
    public Span<PendingChange> Pending => CollectionsMarshal.AsSpan(_pending);

    /// <summary>Prepares the reused object for a key.</summary>
    public void Begin(ReadOnlyMemory<byte> key, ulong hash)
    {
        (Key, Hash) = (key, hash);
        (Stage, IsQueued, WasRefused, InRound) = (Stage.Idle, false, false, 0);
        CallsNext = NodeId.None;
        Backoff.Reset();
        Ages.Clear();
    }

    /// <summary>Adds a pending change.</summary>
    public void Add(in PendingChange change) => _pending.Add(change);

    /// <summary>Whether a peer has put an entry into this queue.</summary>
    public bool HasEntryOf(NodeId peer) => _pending.Exists(change => change.Id.Node == peer);

    /// <summary>Leaves the next step to a peer.</summary>
    public void Await(Stage stage, NodeId peer, Instant now)
    {
        Stage = stage;
        Awaited = peer;
        WaitsSince = now;
        InRound = 0;
    }

    /// <summary>Begins phase 1 for the changes that are pending now.</summary>
    public Prepare Prepare(Ballot ballot)
    {
        foreach (ref var change in Pending)
        {
            change.PrecedesPrepare = true;
        }
        Repair.BeginRound();
        return Proposer.Prepare(ballot);
    }

    /// <summary>Begins phase 2. From now on, the changes of the round may have happened.</summary>
    public void BeginProposing(in Accept accept, Ballot? basis, Patch? patch)
    {
        foreach (ref var change in Pending[..InRound])
        {
            if (change.IsChange && change.Status == ChangeStatus.Done)
            {
                change.MayHaveHappened = true;
                change.FirstRound ??= accept.Ballot.Round;
            }
        }
        (Stage, Accept, Basis, Patch) = (Stage.Proposing, accept, basis, patch);
    }

    /// <summary>
    /// Leaves the changes that arrived during phase 1 for the next round. A round without phase 2 must not answer them,
    /// because another node can have written between the promises and their arrival.
    /// </summary>
    public void PostponeLateChanges()
    {
        while (InRound > 0 && !Pending[InRound - 1].PrecedesPrepare)
        {
            InRound--;
        }
    }

    /// <summary>Removes a pending change that has ended.</summary>
    public void RemoveAt(int place) => _pending.RemoveAt(place);

    /// <summary>Removes the first pending changes, which have ended.</summary>
    public void RemoveFirst(int count)
    {
        _pending.RemoveRange(0, count);
        InRound = 0;
    }

    /// <summary>Resets the object for reuse, and releases the memory of the key.</summary>
    public void End()
    {
        Proposer.Abandon();
        Repair.Clear();
        Key = default;
        Accept = default;
        Patch = null;
        Known = default;
        IsQueued = false;
        _pending.Clear();
    }
}
