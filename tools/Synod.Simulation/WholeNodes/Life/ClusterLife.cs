using Synod.Engine.Lifecycle;
using Synod.Paxos;
using Synod.Simulation.Time;
using Synod.Simulation.WholeNodes.Operators;

namespace Synod.Simulation.WholeNodes.Life;

/// <summary>
/// Minutes or months in the life of three whole nodes with a careful operator. Episodes follow each other, and some
/// faults outlast them. Beside safety, it judges progress, size, time, traffic and strength.
/// </summary>
internal sealed class ClusterLife
{
    private const int EpisodesOfMinutes = 6;

    /// <summary>The requests that a fault has met end in this time.</summary>
    private static readonly TimeSpan SettlesWithin = TimeSpan.FromSeconds(20);

    private readonly Chance _chance;
    private readonly OperatorTools _tools;
    private readonly LongValues _values;
    private readonly TrafficJudge _traffic;
    private readonly Episodes _episodes;
    private readonly List<string> _done = [];
    private readonly int _days;

    /// <param name="seed">Decides everything.</param>
    /// <param name="allowed">The seed draws a subset of these, unless the life has days.</param>
    /// <param name="days">Its length, with a deployment on each day; 0 for some minutes without a skip.</param>
    public ClusterLife(ulong seed, Hardships allowed, int days = 0)
    {
        (_chance, _days) = (new Chance(seed ^ 0x11FE), days);
        Drawn = HasDays ? allowed : allowed & (Hardships)(_chance.Next() | _chance.Next()); // Each in 3 of 4 seeds.
        _values = new LongValues(this, _chance.Fork());
        World = new NodeWorld(seed, options: new NodeWorldOptions
        {
            QuotaBytes = _values.QuotaBytes,
            MemoryBytes = _chance.Pick([256L << 20, 512L << 20, 4L << 30]),
            IsWindows = Has(Hardships.Windows),
            HasTree = Has(Hardships.Expiry),
        });
        (_tools, Calendar) = (new OperatorTools(World, _chance.Fork()), new Calendar(World));
        (Time, _traffic) = (new TimeJudge(this, _chance.Fork()), new TrafficJudge(World, _values));
        _episodes = new Episodes(this, _tools, _traffic, _chance.Fork());
    }

    public NodeWorld World { get; }

    public Hardships Drawn { get; }

    public Calendar Calendar { get; }

    public TimeJudge Time { get; }

    public bool HasDays => _days > 0;

    public List<NodeMachine> Members => _tools.Members;

    /// <summary>The hardships, and the last episodes.</summary>
    public string Plan => $"{Drawn}: {string.Join(", ", _done.TakeLast(2 * EpisodesOfMinutes))}";

    public Instant Now => World.Scheduler.Now;

    /// <summary>Since when a majority is healthy, and nothing has happened to the others.</summary>
    public Instant CalmSince { get; set; } = Instant.Never;

    public ClusterLife Run()
    {
        World.Run(RunAsync);
        return this;
    }

    public bool Has(Hardships hardship) => Drawn.HasFlag(hardship);

    public void Note(string what)
    {
        _done.Add(what);
        World.Scheduler.Say($"episode: {what}");
    }

    /// <summary>A store at any ready member, as a load balancer chooses it; null if none is ready.</summary>
    public StoreAt? Pick(StoreName store, Chance chance) =>
        Members.FindAll(static member => member.IsReady) is { Count: > 0 } ready
            ? chance.Pick(ready).Process!.Find(store)
            : null;

    public bool WasCalmSince(Instant began) => CalmSince != Instant.Never && CalmSince + SettlesWithin <= began;

    /// <summary>
    /// Every member must vote and become complete, also while accidents go on. One with a full disk may lack chunks.
    /// </summary>
    public async Task RegainStrengthAsync()
    {
        var rate = World.Network[0, 1].Line.BytesPerSecond;
        var patience = TimeSpan.FromSeconds(60 + (rate == 0 ? 0 : 2 * _values.LiveBytes / rate));
        if (!await World.Routines.UntilAsync(patience, () => Members.TrueForAll(IsStrong)))
        {
            World.Verdicts.Add("strength", $"not all members are ready after {patience}: {World.Describe()}");
        }

        static bool IsStrong(NodeMachine member) => member.Process is { IsServing: true } process
            && process.Keys.Node.Membership.List?.Voters.IsVoter(process.Record.Node) == true
            && (member.IsReady || (member.Disk.IsCrowded && process.State.Stores.All(
                static store => store.Condition == StoreCondition.Ready || store.Store == StoreName.Objects)));
    }

    private async Task RunAsync()
    {
        await BeginAsync();
        await RunEpisodeAsync(_episodes.RestAsync);
        for (var left = HasDays ? 0 : EpisodesOfMinutes; left > 0; left--)
        {
            _episodes.Hurt();
            await RunEpisodeAsync(_episodes.Draw());
        }
        for (var day = 1; day <= _days; day++)
        {
            await LiveDayAsync(day);
        }
        await _tools.RestClientsAsync();
        await _tools.AuditAsync(_chance.Pick(Members));
    }

    /// <summary>About once a week something happens beside the deployment.</summary>
    private async Task LiveDayAsync(int day)
    {
        if (Has(Hardships.Expiry) && (day == 1 || _chance.OneIn(5)))
        {
            Time.StartLongOnes();
            await World.Routines.DelayAsync(1000); // Otherwise the deployment could stop the node that creates them.
        }
        await RunEpisodeAsync(_episodes.DeployAsync);
        if (_chance.OneIn(7))
        {
            _episodes.Hurt();
            await RunEpisodeAsync(_episodes.Draw());
        }
        Note($"night {day}");
        CalmSince = Instant.Never;
        await Calendar.SkipToAsync(default(Instant) + TimeSpan.FromDays(day));
        await World.Routines.DelayAsync(3000);
        await RegainStrengthAsync();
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
        await _tools.FoundAsync(discovers: Has(Hardships.Discovery));
        await _tools.ProgressAsync();
        Start(Hardships.Accidents, _tools.Accidents.RunAsync);
        Start(Hardships.LongValues, _values.RunAsync);
        Start(Hardships.Expiry, Time.RunAsync);
        World.Routines.Start(new SizeJudge(this, _values).RunAsync);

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
        Note(episode.Method.Name[..^"Async".Length]);
        var hasAccidents = _tools.Accidents.AreOn = Has(Hardships.Accidents) && _chance.OneIn(2);
        CalmSince = hasAccidents ? Instant.Never : CalmSince;
        _traffic.Begin();
        await episode();
        await World.Routines.DelayAsync(_chance.Between(0, 15_000));
        await _tools.Accidents.PauseAsync();
        await RegainStrengthAsync();
        await _tools.ProgressAsync();
        CalmSince = Instant.Min(CalmSince, Now);
        if (!hasAccidents) // Any accident can make a member fetch data again.
        {
            _traffic.Judge();
        }
    }
}
