using Synod.Engine.Lifecycle;
using Synod.Paxos;
using Synod.Simulation.Time;
using Synod.Simulation.WholeNodes.Host;
using Synod.Simulation.WholeNodes.Operators;

namespace Synod.Simulation.WholeNodes.Life;

/// <summary>
/// Minutes in the life of three whole nodes with a careful operator. Episodes follow each other, and some faults
/// outlast them. Beside safety, it judges progress, size, time, traffic and strength.
/// </summary>
internal sealed class ClusterLife
{
    private const int Episodes = 6;

    /// <summary>The requests that a fault has met end in this time.</summary>
    private static readonly TimeSpan SettlesWithin = TimeSpan.FromSeconds(20);

    private readonly Chance _chance;
    private readonly OperatorTools _tools;
    private readonly LongValues _values;
    private readonly ExpiringKeys _expiring;
    private readonly TrafficJudge _traffic;
    private readonly List<string> _done = [];
    private Instant _calmSince = Instant.Never;

    /// <summary>The only member with a fault that never heals. A second one would leave no healthy majority.</summary>
    private NodeMachine? _hurt;

    /// <param name="seed">Decides everything.</param>
    /// <param name="allowed">The seed draws a subset of these.</param>
    public ClusterLife(ulong seed, Hardships allowed)
    {
        (World, _chance) = (new NodeWorld(seed, options: new NodeWorldOptions()), new Chance(seed ^ 0x11FE));
        Drawn = allowed & (Hardships)(_chance.Next() | _chance.Next()); // Each in three of four seeds.
        _tools = new OperatorTools(World, _chance.Fork());
        (_values, _expiring) = (new LongValues(this, _chance.Fork()), new ExpiringKeys(this, _chance.Fork()));
        _traffic = new TrafficJudge(World, _values);
    }

    public NodeWorld World { get; }

    public Hardships Drawn { get; }

    /// <summary>The hardships, and the episodes so far.</summary>
    public string Plan => $"{Drawn}: {string.Join(", ", _done)}";

    public Instant Now => World.Scheduler.Now;

    public ClusterLife Run()
    {
        World.Run(RunAsync);
        return this;
    }

    /// <summary>A store at any ready member, as a load balancer chooses it; null if none is ready.</summary>
    public HostedStore? Pick(StoreName store, Chance chance) =>
        _tools.Members.FindAll(static member => member.IsReady) is { Count: > 0 } ready
            ? chance.Pick(ready).Process!.Find(store)
            : null;

    /// <summary>Whether a majority was healthy, and nothing has happened to the others, since that instant.</summary>
    public bool WasCalmSince(Instant began) => _calmSince != Instant.Never && _calmSince + SettlesWithin <= began;

    private bool Has(Hardships hardship) => Drawn.HasFlag(hardship);

    private async Task RunAsync()
    {
        await BeginAsync();
        List<Func<Task>> episodes = [RestAsync];
        episodes.AddRange(Has(Hardships.Deployments) ? [DeployAsync, DeployAsync] : (Func<Task>[])[]);
        episodes.AddRange(Has(Hardships.NewDisks) ? [ReplaceDiskAsync] : (Func<Task>[])[]);
        episodes.AddRange(Has(Hardships.Absence) ? [StayAwayAsync] : (Func<Task>[])[]);
        await RunEpisodeAsync(RestAsync);
        for (var left = Episodes; left > 0; left--)
        {
            Hurt();
            await RunEpisodeAsync(_chance.Pick(episodes));
        }
        await _tools.RestClientsAsync();
        await _tools.AuditAsync(_chance.Pick(_tools.Members));
    }

    private async Task BeginAsync()
    {
        World.Stores.AddRange(NodeWorld.OtherStores);
        World.Stores.Prepend(StoreName.Keys).ToList().ForEach(World.Clients.Start);
        if (Has(Hardships.SlowLinks))
        {
            var rate = _chance.Pick([1_250_000, 2_500_000]);
            var delay = TimeSpan.FromMilliseconds(_chance.Between(20, 75));
            foreach (var (_, _, link) in World.Network.All())
            {
                (link.Line.BytesPerSecond, link.DelayLeast, link.DelayMost) = (rate, delay, delay * 1.1);
            }
        }
        await _tools.FoundAsync();
        await _tools.ProgressAsync();
        Start(Hardships.Accidents, _tools.Accidents.RunAsync);
        Start(Hardships.LongValues, _values.RunAsync);
        Start(Hardships.Expiry, _expiring.RunAsync);
        World.Routines.Start(JudgeSizesAsync);

        void Start(Hardships hardship, Func<Task> routine)
        {
            if (Has(hardship))
            {
                World.Routines.Start(routine);
            }
        }
    }

    private async Task RunEpisodeAsync(Func<Task> episode)
    {
        _done.Add(episode.Method.Name[..^"Async".Length]);
        World.Scheduler.Say($"episode: {_done[^1]}");
        var hasAccidents = _tools.Accidents.AreOn = Has(Hardships.Accidents) && _chance.OneIn(2);
        _calmSince = hasAccidents ? Instant.Never : _calmSince;
        _traffic.Begin();
        await episode();
        await World.Routines.DelayAsync(_chance.Between(0, 15_000));
        await _tools.Accidents.PauseAsync();
        await RegainStrengthAsync();
        await _tools.ProgressAsync();
        _calmSince = Instant.Min(_calmSince, Now);
        if (!hasAccidents) // Any accident can make a member fetch data again.
        {
            _traffic.Judge();
        }
    }

    private Task RestAsync() => World.Routines.DelayAsync(_chance.Between(30_000, 60_000));

    private async Task DeployAsync()
    {
        var wipes = Has(Hardships.NewDisks) && _chance.OneIn(2);
        foreach (var member in _tools.Shuffled())
        {
            await RestartAsync(member, wipes, () => World.Routines.DelayAsync(_chance.Between(100, 2000)));
        }
    }

    private Task ReplaceDiskAsync() =>
        RestartAsync(_chance.Pick(_tools.Members), wipes: true, () => World.Routines.DelayAsync(1000));

    private Task StayAwayAsync() => RestartAsync(_hurt ?? _chance.Pick(_tools.Members), wipes: false, async () =>
    {
        _calmSince = _tools.Accidents.AreOn ? Instant.Never : Now;
        for (var minutes = _chance.Between(2, 4); minutes > 0; minutes--)
        {
            await World.Routines.DelayAsync(TimeSpan.FromMinutes(1));
            await _tools.ProgressAsync();
        }
    });

    private async Task RestartAsync(NodeMachine member, bool wipes, Func<Task> meanwhile)
    {
        _calmSince = Instant.Never;
        member.Stop();
        if (wipes)
        {
            member.Wipe();
            member.Settings = _tools.AsExisting(member);
            _hurt = _hurt == member ? null : _hurt;
        }
        await meanwhile();
        _calmSince = Instant.Never;
        _traffic.Starts++;
        _tools.Start(member);
        await RegainStrengthAsync();
    }

    /// <summary>Every member with space on its disk must become complete, and vote.</summary>
    private async Task RegainStrengthAsync()
    {
        var rate = World.Network[0, 1].Line.BytesPerSecond;
        var patience = TimeSpan.FromSeconds(60 + (rate == 0 ? 0 : 2 * LongValues.BytesMax / rate));
        if (!await World.Routines.UntilAsync(
            patience, () => _tools.Members.TrueForAll(static member => member.IsReady || member.Disk.RefusesChunks)))
        {
            World.Verdicts.Add("strength", $"not all members are ready after {patience}: {World.Describe()}");
        }
    }

    private void Hurt()
    {
        var member = _hurt ?? _chance.Pick(_tools.Members);
        var medium = member.Disk[StoreName.Keys];
        var files = medium.Names.Where(
            name => name.StartsWith("values-", StringComparison.Ordinal) && medium.Snapshot(name).Length > 0).ToList();
        if (Has(Hardships.Rot) && files.Count > 0 && _chance.OneIn(2))
        {
            var file = _chance.Pick(files);
            medium.Rot(file, _chance.Below(medium.Snapshot(file).Length), bits: 1);
            (_hurt, member.Disk.IsSuspect) = (member, true);
            _done.Add($"rot on m{member.Index + 1}");
        }
        if (Has(Hardships.FullDisk) && !member.Disk.RefusesChunks && _chance.OneIn(3))
        {
            (_hurt, member.Disk.RefusesChunks) = (member, true);
            _done.Add($"full disk on m{member.Index + 1}");
        }
    }

    private async Task JudgeSizesAsync()
    {
        for (; ; await World.Routines.DelayAsync(5000))
        {
            foreach (var member in _tools.Members.Where(static member => member.IsReady))
            {
                _values.JudgeSize(member);
                _expiring.JudgeSize(member);
            }
        }
    }
}
