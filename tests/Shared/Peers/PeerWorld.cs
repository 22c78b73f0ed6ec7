using System.Diagnostics;
using Synod.Contracts;

namespace Synod.Transport.Tests.World;

/// <summary>
/// Nodes on the loopback interface. The test's own thread takes their events until a condition holds. If a condition
/// does not hold within <see cref="Deadline"/>, the test fails with its name.
/// </summary>
internal sealed class PeerWorld : IAsyncDisposable
{
    public const ulong Cluster = 0xC1;

    /// <summary>The longest time until a condition holds; long, because the machine can be busy.</summary>
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);

    /// <summary>How often conditions are checked without a signal, because counters and properties send none.</summary>
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(5);

    private readonly AutoResetEvent _signal = new(false);
    private readonly List<PeerNode> _nodes = [];

    /// <summary>
    /// Starts the nodes n1 to n(count) and waits until they are connected. Higher numbers start first, because lower
    /// ones connect to them.
    /// </summary>
    public static PeerWorld Connected(int count, Func<PeerLinksOptions, PeerLinksOptions>? change = null)
    {
        var world = new PeerWorld();
        for (var number = (uint)count; number >= 1; number--)
        {
            world.Start(number, count, change);
        }
        world.Until("all lanes are up", () => world._nodes.All(node => node.IsUpToAll()));
        return world;
    }

    public PeerNode this[uint number] => _nodes.Single(node => node.Number == number && !node.IsStopped);

    /// <summary>
    /// Starts a node of a cluster of <paramref name="count"/>. It connects to the started nodes with higher numbers.
    /// </summary>
    public PeerNode Start(
        uint number, int count, Func<PeerLinksOptions, PeerLinksOptions>? change = null, int? port = null)
    {
        var ports = new SortedDictionary<uint, int>();
        for (var member = 1u; member <= count; member++)
        {
            ports[member] = _nodes.LastOrDefault(node => node.Number == member)?.Port ?? 1;
        }
        var options = Wire.Options(number, Cluster, IdentityOf(number), ports, port ?? TestPorts.Take()) with
        {
            RedialMost = TimeSpan.FromMilliseconds(200),
            RepeatedLineInterval = TimeSpan.FromDays(1), // Tests count lines, however slow the machine is.
        };
        var node = new PeerNode(change is null ? options : change(options), _signal);
        _nodes.Add(node);
        return node;
    }

    public static DataIdentity IdentityOf(uint number) => new(1_000 + number);

    /// <summary>Takes events of all nodes that drain until the condition holds.</summary>
    public void Until(string what, Func<bool> condition)
    {
        var start = Stopwatch.GetTimestamp();
        while (true)
        {
            foreach (var node in _nodes)
            {
                node.Drain();
            }
            if (condition())
            {
                return;
            }
            if (Stopwatch.GetElapsedTime(start) > Deadline)
            {
                var lines = string.Join("\n", _nodes.SelectMany(node => node.Log.Lines));
                Assert.Fail($"Not within {Deadline}: {what}\n{lines}");
            }
            _signal.WaitOne(PollInterval);
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var node in _nodes)
        {
            await node.Peers.DisposeAsync();
        }
    }
}
