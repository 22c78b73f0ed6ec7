using Synod.Protocol.Etcd;
using Synod.Server.Setup;
using Synod.Server.Setup.Deploy;

namespace Synod.Server.Tests.Setup;

/// <summary>
/// A model of machines and their cluster, which obeys the <see cref="DeploymentPlanner"/> under faults. Its cluster
/// refuses no drain and no removal, so the rules must be safe by themselves.
/// </summary>
/// <param name="seed">Chooses the requests and the faults.</param>
/// <param name="distort">Plants a bug in what the rules see.</param>
internal sealed class DeploymentWorld(int seed, Func<DeploymentState, DeploymentState> distort)
{
    private const int Rounds = 4;
    private const int FaultyTurns = 40;
    private const int CalmTurnsMax = 300;

    private readonly Random _random = new(seed);
    private readonly SortedDictionary<string, Machine> _machines = new(StringComparer.Ordinal);
    private readonly List<Machine> _members = [];
    private ClusterPlan _plan = ClusterPlan.Empty;
    private bool _mayFound = true;
    private bool _hasBegun;
    private bool _wasStrong;
    private int _settings;
    private int _certificates;

    public HashSet<StepKind> Taken { get; } = [];

    private List<Machine> Voters => _members.FindAll(static each => each.Votes);

    private bool HasMajority => Voters.Count(static each => each.IsReady) * 2 > Voters.Count;

    public void Run()
    {
        _plan = _plan with { Members = [.. Enumerable.Range(0, _random.Next(3, 6)).Select(_ => NewMember())] };
        _members.AddRange(_machines.Values);
        _members.ForEach(static each => each.Votes = true);
        for (var round = 0; round < Rounds; round++)
        {
            for (var turn = 0; turn < FaultyTurns; turn++)
            {
                Fault();
                Turn();
            }
            Settle();
            Wish();
        }
    }

    private void Settle()
    {
        foreach (var machine in _machines.Values)
        {
            machine.IsReachable = true;
        }
        for (var turn = 0; Turn(); turn++)
        {
            Assert.True(turn < CalmTurnsMax, $"seed {seed}: the deployment does not end");
        }
        Assert.All(_members, each => Assert.True(
            each is { IsReady: true, Votes: true, HasBrokenSettings: false }
            && each.Settings == _settings && each.Certificates == _certificates));
        Assert.All(_machines.Values.Except(_members), static each => Assert.False(each.IsEnabled));
        Assert.True(_plan is { Adding: [], Removing: [], Retired: [] });
    }

    private PlannedMember NewMember()
    {
        var member = PlannedMember.Parse($"n{_machines.Count}=127.0.0.{_machines.Count + 1}");
        _machines[member.Name] = new Machine(member);
        return member;
    }

    private void Wish()
    {
        _settings += _random.Next(2);
        _certificates += _random.Next(2);
        PlannedMember[] added = _random.Next(2) == 0 ? [NewMember()] : [];
        var mayShrink = _members.Count + added.Length > 3 && _random.Next(2) == 0;
        _plan = MemberChanges.Wishing(_plan, added, mayShrink ? [_members[_random.Next(_members.Count)].Name] : []);
    }

    private void Fault()
    {
        var machine = _members[_random.Next(_members.Count)];
        switch (_random.Next(30))
        {
            case < 3:
                _wasStrong = false; // The command is killed, and repeated.
                break;
            case 3:
                _mayFound = true; // An old copy of the folder is used.
                break;
            case 4:
                machine.IsReachable = false;
                break;
            case < 8:
                _members.ForEach(static each => each.IsReachable = true);
                break;
            case 8:
                machine.IsRunning = false;
                break;
            case 9:
                _members.ForEach(static each => each.IsRunning = false);
                break;
            case < 13 when _hasBegun && _members.TrueForAll(static each => each.HasData) && _plan.Removing is []:
                machine.Lose(keepsSystemDisk: _random.Next(2) == 0);
                break;
            case 13:
                machine.HasBrokenSettings = true;
                break;
        }
    }

    /// <returns>Whether the deployment had a step.</returns>
    private bool Turn()
    {
        PassTime();
        var steps = DeploymentPlanner.Plan(distort(Look()));
        if (steps is [var step, ..])
        {
            Taken.Add(step.Kind);
            Take(step);
        }
        return steps.Count > 0;
    }

    private void PassTime()
    {
        _hasBegun |= _members.TrueForAll(static each => each is { IsRunning: true, HasData: true });
        var mayRefill = _hasBegun && HasMajority;
        foreach (var machine in _machines.Values.Where(each => _hasBegun && each.IsRunning && _random.Next(3) == 0))
        {
            machine.IsRunning = _members.Contains(machine);
            machine.HasData |= mayRefill;
            machine.HasCaughtUp = machine.HasData;
            machine.Votes |= mayRefill;
        }
    }

    private DeploymentState Look()
    {
        ClusterState? cluster = null;
        if (HasMajority)
        {
            _mayFound = false;
            _plan = MemberChanges.Following(_plan, _members.Select(static each => new Member
            {
                Name = each.Name,
                PeerURLs = { each.Member.PeerUrl.ToString() },
                IsLearner = !each.Votes,
            }));
            List<Weakness> weaknesses =
            [
                .. from each in _members
                   where !each.IsReady || each.IsDrained
                   select new Weakness(each.Name, !each.IsRunning, "weak"),
            ];
            cluster = new([.. Voters.Select(static each => each.Name)], [], weaknesses);
            _wasStrong |= weaknesses is [];
        }
        return new DeploymentState([.. _plan.Members.Select(StateOf)])
        {
            Cluster = cluster,
            MayFound = _mayFound,
            Adding = [.. _plan.Adding.Select(StateOf)],
            Removing = _plan.Removing,
            Retired = [.. _plan.Retired.Select(StateOf)],
            WasStrong = _wasStrong,
        };
    }

    private MachineState StateOf(PlannedMember member)
    {
        var machine = _machines[member.Name];
        var facts = new Installation("", new Dictionary<string, string>())
        {
            IsRunning = machine.IsRunning,
            HasData = machine.HasData,
            FoundedFrom = machine.IsFounder ? "" : null,
            PreparedFrom = machine.IsPrepared ? "" : null,
        };
        return !machine.IsReachable ? new(member.Name) { Unreachable = "no route" } : new(member.Name)
        {
            IsRunning = machine.IsRunning,
            HasData = machine.HasData,
            HasBegun = facts.HasBegun,
            Changes = machine.Settings == _settings ? [] : ["a setting"],
            SettingsProblem = machine.HasBrokenSettings && HasMajority ? "broken" : null,
            HasOldCertificates = machine.Certificates != _certificates,
        };
    }

    private void Take(DeploymentStep step)
    {
        var machine = _machines.GetValueOrDefault(step.Member)!;
        switch (step.Kind)
        {
            case StepKind.Prepare:
                Assert.False(_hasBegun, $"seed {seed}: a second founding");
                machine.Prepare();
                break;
            case StepKind.Found:
                _mayFound = false;
                break;
            case StepKind.Start:
                Assert.False(machine.IsRunning);
                machine.Start(_settings, _certificates);
                break;
            case StepKind.Refresh:
                machine.Certificates = _certificates;
                break;
            case StepKind.Repair:
                machine.HasBrokenSettings = false;
                break;
            case StepKind.Add:
                _members.Add(machine);
                break;
            case StepKind.Remove:
                Assert.True(_plan.Adding is [], $"seed {seed}: a removal before the new member votes");
                _members.Remove(machine);
                break;
            case StepKind.Retire:
                Assert.False(machine is { IsRunning: true, IsReachable: true }, $"seed {seed}: a store can need it");
                machine.IsEnabled = false;
                _plan = _plan with { Retired = [.. _plan.Retired.Except([machine.Member])] };
                break;
            case StepKind.DrainAndRestart or StepKind.Restart:
                Restart(machine, step.Kind == StepKind.DrainAndRestart);
                break;
        }
    }

    private void Restart(Machine machine, bool drains)
    {
        Assert.True(drains, $"seed {seed}: a running member stops without a drain");
        Assert.True(
            _members.TrueForAll(each => each == machine || each is { IsReady: true, IsDrained: false }),
            $"seed {seed}: a restart below full strength");
        if (_random.Next(4) == 0)
        {
            machine.IsDrained = true; // The command is killed between the two.
            _wasStrong = false;
            return;
        }
        machine.Start(_settings, _certificates);
    }

    private sealed class Machine(PlannedMember member)
    {
        public PlannedMember Member => member;

        public string Name => member.Name;

        public bool IsReachable { get; set; } = true;

        public bool IsRunning { get; set; }

        public bool IsEnabled { get; set; }

        public bool HasData { get; set; }

        public bool HasCaughtUp { get; set; }

        public bool Votes { get; set; }

        public bool IsDrained { get; set; }

        public bool HasBrokenSettings { get; set; }

        public bool IsFounder { get; private set; }

        public bool IsPrepared { get; private set; }

        public int Settings { get; private set; } = -1;

        public int Certificates { get; set; } = -1;

        public bool IsReady => IsRunning && HasCaughtUp;

        public void Prepare()
        {
            HasData = true;
            IsFounder = true;
            IsPrepared = true;
        }

        public void Start(int settings, int certificates)
        {
            Settings = settings;
            Certificates = certificates;
            IsRunning = true;
            IsEnabled = true;
            IsPrepared = false;
            IsDrained = false;
            HasBrokenSettings = false;
            HasCaughtUp = false;
        }

        public void Lose(bool keepsSystemDisk)
        {
            IsRunning = false;
            HasData = false;
            IsFounder &= keepsSystemDisk;
        }
    }
}
