using Synod.KeyValue;
using Synod.Paxos;
using Synod.Simulation.Clients;
using Synod.Simulation.Nodes;
using Synod.Simulation.Time;

namespace Synod.Simulator.Slices;

/// <summary>Makes one long call after the other, sometimes leaves early, and counts their interruptions.</summary>
/// <param name="slices">The world.</param>
/// <param name="chance">The draws of this client.</param>
/// <param name="home">If set, the client makes only serializable reads there, which also run without a quorum.</param>
internal sealed class SliceClient(SliceWorld slices, Chance chance, Machine? home)
{
    private static readonly TimeSpan s_tickMost = TimeSpan.FromMilliseconds(30);

    private readonly SortedSet<Interruption> _seen = [];

    /// <summary>The node after its last turn in which the call was open.</summary>
    private (OrderedStore Store, long Revision, long Compacted, NodeId Leader, bool HadBegun)? _last;

    public JudgedCall? Open { get; private set; }

    public void Tick()
    {
        slices.World.Scheduler.After(chance.Between(TimeSpan.Zero, s_tickMost), Tick);
        if (Open?.Call is not { } call)
        {
            Begin();
            return;
        }
        if (call.Status is null && (call.Life.IsDead || call.Life.Machine.IsUnresponsive || MayLeave()))
        {
            Note(call.Life.IsDead ? Interruption.Crash : Interruption.Cancellation, call.IsBetweenSlices);
            call.Cancel();
        }
        EndIfAnswered();
    }

    /// <summary>The apply actor of a node has had a turn.</summary>
    public void Look(Life life)
    {
        if (Open?.Call is not { } call || call.Life != life)
        {
            return;
        }
        var (store, leader) = (life.Node!.State.Store, life.Node.Status.Leader);
        if (_last is { HadBegun: true } last)
        {
            Note(Interruption.Snapshot, store != last.Store);
            Note(Interruption.LeaderChange, leader != last.Leader);
        }
        if (call.Status is null)
        {
            _last = (store, store.CurrentRevision, store.CompactedRevision, leader, call.IsBetweenSlices);
        }
        EndIfAnswered();
    }

    private bool MayLeave() => !slices.World.IsHealed && chance.OneIn(60);

    private void Note(Interruption what, bool hasHappened) => _ = hasHappened && _seen.Add(what);

    private void Begin()
    {
        var world = slices.World;
        if (world.IsHealed || (home ?? chance.Pick(world.Machines)) is not { IsWell: true, Life: { } life })
        {
            return;
        }
        var kind = home is not null ? (CallKind)chance.Below((int)CallKind.WriteTxn)
            : chance.OneIn(3) ? CallKind.WriteTxn : chance.Pick(Enum.GetValues<CallKind>());
        var operation = new Operation
        {
            Number = world.History.NextNumber,
            Client = -1,
            Kind = kind == CallKind.WriteTxn ? OperationKind.Put
                : home is null ? OperationKind.Get : OperationKind.GetSerializable,
            Key = chance.Below(world.Options.Keys),
            Life = life,
        };
        world.History.Call(operation);
        Open = new JudgedCall(world, kind, operation, slices.Requests.Draw(kind, operation));
    }

    private void EndIfAnswered()
    {
        if (Open is not { Call: { Status: { } status } call } ended)
        {
            return;
        }
        // The call was still open when its node had passed the revision of its answer.
        Note(Interruption.Write, status.IsOk && _last?.Revision > call.Revision);
        Note(Interruption.Compaction, status.IsOk && _last?.Compacted > call.Revision);
        ended.End(status);
        slices.Ended(ended, _seen);
        call.Dispose();
        _seen.Clear();
        (Open, _last) = (null, null);
    }
}
