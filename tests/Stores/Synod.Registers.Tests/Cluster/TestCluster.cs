using Synod.Contracts;
using Synod.Paxos;
using Synod.Registers.Expiry;
using Synod.Registers.Storage;
using Synod.Simulation.Disk;
using Synod.Storage.Journals;

namespace Synod.Registers.Tests.Cluster;

/// <summary>Nodes with registers in memory. Turns and deliveries have a fixed order.</summary>
internal sealed class TestCluster
{
    private static readonly JournalOptions Journal = new()
    {
        Identity = new DataIdentity(7),
        SegmentBytes = 384 << 10,
        BatchBytesMax = 300 << 10,
        GatheredBytesMax = 64 << 10,
        WriteBytesMax = 300 << 10,
        CarryBytesMax = 1 << 10,
    };

    private readonly SimulatedMedium[] _media;
    private readonly RegisterNode?[] _nodes;
    private readonly RegisterOptions _options;
    private readonly IChangeFunction? _function;
    private readonly Func<int, ExpiryDates>? _dates;
    private readonly Dictionary<int, TimeSpan> _clockLags = [];
    private readonly HashSet<int> _noticedStops = [];
    private ulong _lives;
    private int _paused;

    public TestCluster(
        int count = 3, RegisterOptions? options = null, int spares = 0, QuorumSystem? quorums = null,
        Action<RegisterFiles>? restore = null, IChangeFunction? function = null, Func<int, ExpiryDates>? dates = null)
    {
        _dates = dates;
        _function = function;
        _options = options ?? new RegisterOptions();
        var majority = Configuration.OfMajority(count);
        Configuration = quorums is null ? majority : new Configuration(majority.Number, [.. majority.Voters], quorums);
        _media = [.. Enumerable.Range(0, count + spares).Select(i => new SimulatedMedium(new SplitMix64((ulong)i).Next))];
        _nodes = new RegisterNode?[count + spares];
        for (var i = 1; i <= count; i++)
        {
            restore?.Invoke(new RegisterFiles(Journal, _media[i - 1].Open, () => Now));
            Start(i);
        }
        Network.Open();
    }

    public TestNetwork Network { get; } = new();

    public bool AllowsTransactions { get; set; } = true;

    public bool IsGateOpen { get; set; } = true;

    public Configuration Configuration { get; private set; }

    /// <summary>The configuration before the last change of members, or null.</summary>
    public Configuration? Previous { get; private set; }

    public Instant Now { get; private set; } = new(1_000_000_000);

    /// <summary>Nodes that get other options at their next start.</summary>
    public Dictionary<int, RegisterOptions> OwnOptions { get; } = [];

    /// <summary>Nodes whose journals do nothing.</summary>
    public SortedSet<int> StalledDisks { get; } = [];

    /// <summary>Nodes whose clocks run 1 % fast. Add them before the first step.</summary>
    public SortedSet<int> FastClocks { get; } = [];

    /// <summary>The node with this number.</summary>
    public RegisterNode this[int number] => _nodes[number - 1]!;

    public bool IsRunning(int number) => _nodes[number - 1] is not null;

    public void Start(int number)
    {
        var self = new NodeId((uint)number);
        var disk = _media[number - 1].Open();
        var options = OwnOptions.GetValueOrDefault(number, _options);
        var node = new RegisterNode(options, _function ?? new TextFunction(), new RegisterEnvironment(
            self, Journal, Network.Connect(self), ++_lives, static () => { }, static () => { })
        {
            AllowsTransactions = () => AllowsTransactions,
            IsGateOpen = () => IsGateOpen,
            Clock = () => ClockOf(number),
            Dates = _dates?.Invoke(number),
            HasClockStopped = () => _noticedStops.Remove(number),
        });
        var opening = node.OpenJournal(disk, _media[number - 1].Open());
        while (!opening.Step())
        {
        }
        node.Start(opening, disk);
        Assert.True(node.Configure(Configuration, Previous));
        _nodes[number - 1] = node;
    }

    /// <summary>Changes the members. New ones start, and all nodes that run learn it at once.</summary>
    public void ChangeMembers(params int[] members)
    {
        Previous = Configuration;
        Configuration = new Configuration(
            Previous.Number + 1, [.. members.Select(static number => new NodeId((uint)number))],
            QuorumSystem.Majority(members.Length));
        for (var number = 1; number <= _nodes.Length; number++)
        {
            if (IsRunning(number))
            {
                Assert.True(this[number].Configure(Configuration, Previous));
            }
            else if (members.Contains(number))
            {
                Restart(number);
            }
        }
    }

    /// <summary>Runs until all members know that the change of members is complete.</summary>
    public void CompleteChange() => Run(() => Configuration.Voters.All(member =>
        !IsRunning((int)member.Number) || this[(int)member.Number].Membership.IsComplete));

    /// <summary>The process of a node ends without a warning.</summary>
    public void Kill(int number)
    {
        Network.Isolate(new NodeId((uint)number));
        _media[number - 1].LosePower();
        _nodes[number - 1] = null;
    }

    public void FillDisk(int number) => _media[number - 1].CapacityBytes = 0;

    public void FreeDisk(int number) => _media[number - 1].CapacityBytes = long.MaxValue;

    public void Restart(int number)
    {
        Start(number);
        Network.Rejoin(new NodeId((uint)number));
    }

    /// <summary>A node's thread stops after it has read the time of a turn. It continues after the action.</summary>
    public void DelayTurn(int number, Action meanwhile)
    {
        var began = ClockOf(number);
        _paused = number;
        meanwhile();
        _paused = 0;
        this[number].Turn(began);
    }

    /// <summary>A machine stops with its clock. Its connections stay open.</summary>
    public void Suspend(int number, int milliseconds, bool isNoticed)
    {
        _paused = number;
        Pass(milliseconds);
        _paused = 0;
        _clockLags[number] = _clockLags.GetValueOrDefault(number) + TimeSpan.FromMilliseconds(milliseconds);
        _noticedStops.UnionWith(isNoticed ? [number] : []);
    }

    /// <summary>Every node has a turn, then a millisecond passes.</summary>
    public void Step()
    {
        for (var number = 1; number <= _nodes.Length; number++)
        {
            if (IsRunning(number) && number != _paused)
            {
                this[number].Turn(ClockOf(number));
                Assert.Null(this[number].Fault);
            }
        }
        for (var i = 0; i < _nodes.Length; i++)
        {
            if (!StalledDisks.Contains(i + 1))
            {
                _nodes[i]?.JournalTurn(ClockOf(i + 1));
            }
        }
        Network.Step();
        Now += TimeSpan.FromMilliseconds(1);
    }

    public void Run(Func<bool> until, int stepsMax = 100_000)
    {
        for (var i = 0; !until(); i++)
        {
            Assert.True(i < stepsMax, "the condition does not become true");
            Step();
        }
    }

    public void Pass(int milliseconds) => Run(() => milliseconds-- == 0);

    /// <summary>Time passes without a turn.</summary>
    public void Skip(int milliseconds) => Now += TimeSpan.FromMilliseconds(milliseconds);

    public string? Change(int node, string key, string change)
    {
        var request = Begin(node, key, change);
        Run(() => request.HasEnded);
        Assert.Null(request.Failure);
        return request.Outcome;
    }

    public TestChange Begin(int node, string key, string change)
    {
        var request = new TestChange(key, change);
        this[node].Submit(request);
        return request;
    }

    public string? Read(int node, string key)
    {
        var request = new TestRead(key);
        this[node].Submit(request);
        Run(() => request.HasEnded);
        Assert.Null(request.Failure);
        return request.Text;
    }

    /// <summary>All keys with the prefix, in pages.</summary>
    public List<string> Scan(int node, string prefix, int countMax = 10)
    {
        var keys = new List<string>();
        for (var from = ""; from is not null;)
        {
            var scan = new TestScan(prefix, from, countMax);
            this[node].Submit(scan);
            Run(() => scan.HasEnded);
            Assert.Null(scan.Failure);
            Assert.InRange(scan.Keys!.Length, 0, countMax);
            keys.AddRange(scan.Keys);
            from = scan.Next;
        }
        return keys;
    }

    private Instant ClockOf(int number) => Now + -_clockLags.GetValueOrDefault(number)
        + (FastClocks.Contains(number) ? (Now - default(Instant)) / 100 : TimeSpan.Zero);
}
