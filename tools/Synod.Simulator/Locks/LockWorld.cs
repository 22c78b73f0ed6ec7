using Synod.Paxos;
using Synod.Paxos.Multi;
using Synod.Simulation.Faults;
using Synod.Simulation.Load;
using Synod.Simulation.Nodes;
using Synod.Simulation.Time;
using Synod.Simulation.Worlds;
using Synod.Simulator.Apis;

namespace Synod.Simulator.Locks;

/// <summary>The rare situations for which a <see cref="LockWorld"/> exists.</summary>
internal enum LockSituation
{
    /// <summary>A client gets the lock after an attempt with the same lease has failed.</summary>
    RetryGetsLock,

    /// <summary>A member learns of a cancellation while the client holds the lock by a later attempt.</summary>
    CancelledUnderRetry,

    /// <summary>The same, if etcd's mutex has taken over the key.</summary>
    CancelledUnderMutex,

    /// <summary>The next holder gets the lock because a lease has expired.</summary>
    HolderExpired,

    /// <summary>A lease is renewed while the leader records its remaining time.</summary>
    RenewalDuringCheckpoint,

    /// <summary>A lease is renewed while the leader ends it.</summary>
    RenewalDuringExpiry,

    /// <summary>The same, if no checkpoint has preceded the expiry.</summary>
    RenewalDuringSuddenExpiry,
}

/// <summary>A random world of the log, with all its faults, in which each process serves locks and elections.</summary>
internal sealed class LockWorld
{
    /// <summary>The name of the only lock and election. The judges of the log take keys of up to eight bytes.</summary>
    public const string Name = "m";

    private static readonly TimeSpan ChaosMost = TimeSpan.FromSeconds(10);

    /// <summary>The time for an election, for the end of all dropped leases, and for one turn of each client.</summary>
    private static readonly TimeSpan TurnsWithin = 2 * RandomWorld.ProgressWithin;

    private readonly Chance _chance;
    private readonly List<LockClient> _clients;
    private readonly Dictionary<Life, LockMember> _members = [];
    private readonly bool _pausesMembers;
    private readonly bool _hasDeadlineLeases;
    private long _lastLease;

    public LockWorld(ulong seed, int length = 1)
    {
        _chance = new Chance(seed ^ 0x10C4);
        var options = RandomWorld.OptionsOf(seed);
        _hasDeadlineLeases = seed % 4 == 2;
        if (_hasDeadlineLeases)
        {
            // A leader must stay long enough to end a lease.
            options = options with
            {
                Nodes = 3,
                Chaos = ChaosMost,
                Faults = new FaultMix { Every = ChaosMost / 4, Wipes = false },
                Replica = new ReplicaOptions(),
            };
        }
        World = new World(options with
        {
            Clients = 1,
            Readers = 0,
            ThinkMost = TimeSpan.FromMilliseconds(200),
            FaultyBootstrap = false,
            Chaos = (options.Chaos < ChaosMost ? options.Chaos : ChaosMost) * length,
            Load = new LoadMix { RevisionsKept = options.Load.RevisionsKept, Watches = options.Load.Watches },
        });
        _clients = [.. Enumerable.Range(0, _chance.Between(2, 5)).Select(_ => new LockClient(this, _chance.Fork()))];
        _pausesMembers = !_hasDeadlineLeases && _chance.Below(3) > 0;
    }

    public World World { get; }

    /// <summary>All holds, in the order of their beginnings.</summary>
    public List<Hold> Holds { get; } = [];

    public List<LockSituation> Reached { get; } = [];

    /// <summary>Runs the world: faults, then repair, then the judgement.</summary>
    public LockWorld Run()
    {
        CapturedThreadPool.Run(World.Scheduler, RunAndJudge);
        return this;
    }

    public long NextLeaseId() => ++_lastLease;

    public void Reach(LockSituation situation) => Reached.Add(situation);

    /// <summary>Returns null if the drawn machine has no running process.</summary>
    public LockMember? PickMember(Chance chance)
    {
        if (World.Machines[chance.Pick(World.Core)].Life is not { IsRunning: true } life)
        {
            return null;
        }
        if (!_members.TryGetValue(life, out var member))
        {
            member = new LockMember(life);
            _members.Add(life, member);
        }
        return member;
    }

    /// <summary>Whether the process lives, and is not one of those that stay cut off after the faults.</summary>
    public bool CanAnswer(LockMember member) => member.Life.IsRunning && World.Core.Contains(member.Life.MachineIndex);

    /// <summary>Sometimes pauses a member that has just got a call, so that its next steps come late.</summary>
    public void MayPause(LockMember member, Chance chance)
    {
        if (!_pausesMembers || !chance.OneIn(12))
        {
            return;
        }
        member.Life.Deliver(chance.Milliseconds(0, 40), () =>
        {
            if (!World.IsHealed)
            {
                member.Life.Machine.Pause();
                World.Scheduler.After(chance.Milliseconds(10, 400), member.Life.Machine.Resume);
            }
        });
    }

    private void RunAndJudge()
    {
        if (!World.Form())
        {
            World.Judges.Verdicts.Add("liveness", $"the cluster does not form: {World.Describe()}");
            return;
        }
        RandomWorld.Roughen(World, _chance);
        World.StartClients();
        _clients.ForEach(client => World.Scheduler.Start(client.RunAsync));
        if (_hasDeadlineLeases)
        {
            World.Scheduler.Start(new DeadlineLeases(this, _chance.Fork()).RunAsync);
        }
        var faults = new FaultInjector(World, _chance.Fork());
        faults.Start();
        World.Run(World.Options.Chaos);
        faults.Stop();
        World.Heal(RandomWorld.DrawCore(World, _chance));
        var hadTurns = World.Until(TurnsWithin, () => _clients.TrueForAll(static client => client.HasEnded));
        JudgeHolds();
        if (!hadTurns)
        {
            World.Judges.Verdicts.Add("turns", $"a client still waits after {TurnsWithin}: {World.Describe()}");
            return;
        }
        // It also demands the end of all leases, which a forgotten call would renew.
        World.DemandProgress(RandomWorld.ProgressWithin);
        World.Close();
    }

    private void JudgeHolds()
    {
        Hold? previous = null;
        var highestToken = 0L;
        // An answer can arrive after the end of its lease. The client does not rely on it then.
        foreach (var hold in Holds.Where(static hold => hold.From < hold.Until))
        {
            if (hold.From < previous?.Until)
            {
                World.Judges.Verdicts.Add("one holder", $"{hold}, beside {previous}");
            }
            else if (hold.Token <= highestToken)
            {
                World.Judges.Verdicts.Add("tokens", $"{hold}, after the token {highestToken}");
            }
            if (previous?.ReleasedAt == Instant.Never)
            {
                Reach(LockSituation.HolderExpired);
            }
            highestToken = Math.Max(highestToken, hold.Token ?? 0);
            previous = hold;
        }
    }
}
