using Synod.Paxos;
using Synod.Paxos.Drivers;
using Synod.Simulation.Judges;
using Synod.Simulation.Time;

namespace Synod.Simulation.Library;

/// <summary>
/// Programs that use only the package Synod.Paxos: each runs a <see cref="ReplicatedLog"/> or a
/// <see cref="ReplicatedRegister"/> on a <c>RecordFile</c>. Frames are late, lost, repeated and damaged, links are cut,
/// processes freeze and crash, and writes fail. The replicated state is a list to which each write adds its number.
/// </summary>
internal sealed class DriverWorld
{
    private static readonly TimeSpan FaultyTime = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan HealingTime = TimeSpan.FromSeconds(8);

    private readonly HashSet<(NodeId From, NodeId To)> _cut = [];
    private readonly double _loss;
    private bool _isCalm;

    public DriverWorld(ulong seed, bool isRegister, DriverBug bug = DriverBug.None)
    {
        Chance = new Chance(seed ^ 0xD21FE2);
        Scheduler = new Scheduler(Chance.Fork());
        Verdicts = new Verdicts(Scheduler);
        Lists = new ListJudge(Verdicts);
        IsRegister = isRegister;
        Bug = bug;
        Cluster = Configuration.OfMajority(Chance.Pick([1, 3, 3, 3, 3, 5]));
        PaddingBytes = Chance.Pick([0, 0, 0, 2 * Driver.ValueBytesMax]);
        _loss = Chance.Pick([0, 0.02, 0.15]);
        Options = new DriverOptions
        {
            FailureTimeout = TimeSpan.FromMilliseconds(400),
            RequestTimeout = TimeSpan.FromSeconds(2),
            SnapshotAfterBytes = Chance.Pick([200, 2000, 20_000]),
        };
        Hosts = [.. Cluster.Members.Select(self => new DriverHost(this, self))];
    }

    public Chance Chance { get; }

    public Scheduler Scheduler { get; }

    public Verdicts Verdicts { get; }

    public ListJudge Lists { get; }

    public bool IsRegister { get; }

    public DriverBug Bug { get; }

    public Configuration Cluster { get; }

    public DriverOptions Options { get; }

    /// <summary>Makes the snapshots of a log so long that they have several pieces.</summary>
    public int PaddingBytes { get; }

    public IReadOnlyList<DriverHost> Hosts { get; }

    public int LaterPieces { get; private set; }

    public DriverWorld Run()
    {
        foreach (var host in Hosts)
        {
            host.Start();
        }
        for (var end = Scheduler.Now + FaultyTime; Scheduler.Now < end;)
        {
            var host = Chance.Pick(Hosts);
            for (var burst = Chance.Pick([1, 1, 1, 4]); burst > 0; burst--)
            {
                host.Request(isRead: Chance.OneIn(3));
            }
            if (Chance.OneIn(15))
            {
                InjectFault(Chance.Pick(Hosts));
            }
            Pass(Chance.Between(TimeSpan.Zero, TimeSpan.FromMilliseconds(IsRegister ? 160 : 60)));
        }
        _isCalm = true;
        _cut.Clear();
        foreach (var host in Hosts)
        {
            host.HealDisk();
        }
        Pass(HealingTime);
        JudgeProgress(isRead: false);
        JudgeProgress(isRead: true);
        return this;
    }

    public void Send(NodeId from, NodeId to, byte[] frame)
    {
        Scheduler.Note(TraceKind.Sent, from.Number, Fnv1a.Of(frame));
        var message = PaxosCodec.Decode<Addressed>(frame).Message;
        Hosts[Cluster.PlaceOf(from)].Store.JudgeLeaving(message);
        LaterPieces += message is SnapshotPiece { Offset: > 0 } ? 1 : 0;
        if ((Bug == DriverBug.NoSnapshotIsSent && message is SnapshotPiece)
            || _cut.Contains((from, to)) || (!_isCalm && Chance.Happens(_loss)))
        {
            return;
        }
        for (var copies = !_isCalm && Chance.OneIn(20) ? 2 : 1; copies > 0; copies--)
        {
            var delayMax = TimeSpan.FromMilliseconds(!_isCalm && Chance.OneIn(40) ? 3000 : 6);
            var arriving = !_isCalm && Chance.OneIn(200) ? frame[..Chance.Below(frame.Length)] : frame;
            Scheduler.After(Chance.Between(TimeSpan.Zero, delayMax), () => Hosts[Cluster.PlaceOf(to)].Arrive(arriving));
        }
    }

    private void InjectFault(DriverHost host)
    {
        var length = Chance.Between(TimeSpan.Zero, TimeSpan.FromMilliseconds(Chance.Pick([100, 1000, 4000])));
        switch (Chance.Below(8))
        {
            case 0:
                foreach (var each in Hosts)
                {
                    each.Crash(length / 4);
                }
                break;
            case 1 or 2:
                host.Crash(length);
                break;
            case 3:
                host.Freeze(length);
                break;
            case 4:
                host.FailSomeWrite();
                break;
            default:
                // The member hears no peer, or no peer hears it, or both.
                var manner = Chance.Below(3);
                var links = Hosts.SelectMany(peer => new[] { (peer.Self, host.Self), (host.Self, peer.Self) })
                    .Where((_, place) => place % 2 != manner).ToList();
                Scheduler.Say($"{host.Self} loses links for {length}");
                _cut.UnionWith(links);
                Scheduler.After(length, () => _cut.ExceptWith(links));
                break;
        }
    }

    private void JudgeProgress(bool isRead)
    {
        foreach (var host in Hosts)
        {
            var doneBefore = Lists.CountOf(OutcomeKind.Done);
            host.Request(isRead);
            Pass(TimeSpan.FromMilliseconds(300));
            if (Lists.CountOf(OutcomeKind.Done) == doneBefore || host.OpenRequests > 0)
            {
                Verdicts.Add("liveness", $"{host.Self} does not answer after the faults");
            }
        }
    }

    private void Pass(TimeSpan time) => Scheduler.RunUntil(Scheduler.Now + time);
}
