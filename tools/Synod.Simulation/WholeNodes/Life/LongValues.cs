using Synod.Engine.Lifecycle;
using Synod.Paxos;
using Synod.Simulation.Time;
using Synod.Simulation.WholeNodes.Host;

namespace Synod.Simulation.WholeNodes.Life;

/// <summary>
/// A client that writes long values, one at a time. It judges that a calm cluster takes each, and that the chunks of
/// replaced objects are freed.
/// </summary>
internal sealed class LongValues(ClusterLife life, Chance chance)
{
    public const int ValueBytesMax = 1_000_000;

    /// <summary>The simulated disks are in memory.</summary>
    public const long BytesMax = 40 << 20;

    private const int RowMax = 10;

    /// <summary>The short objects of the other clients.</summary>
    private const int OtherChunkBytes = 64 << 10;

    /// <summary>Six passes of the object store.</summary>
    private static readonly TimeSpan FreedWithin = TimeSpan.FromMinutes(2);

    private static readonly StoreName[] s_stores = [StoreName.Keys, StoreName.Registers, StoreName.Objects];

    private readonly int _valueBytes = chance.Pick([50_000, 300_000, ValueBytesMax]);
    private readonly ulong _keysPerStore = chance.Pick([4UL, 64UL]);
    private readonly StoreName _busiest = chance.Pick(s_stores);
    private readonly List<Instant> _uploads = [];

    /// <summary>The values that a copy of a store must have. The keys keep their history.</summary>
    private readonly HashSet<(StoreName Store, ulong Key)> _live = [];
    private ulong _serial;

    /// <summary>The bytes of all values that were sent.</summary>
    public long Bytes { get; private set; }

    /// <summary>The bytes that a member with an empty disk needs.</summary>
    public long LiveBytes => (long)_live.Count * _valueBytes;

    public async Task RunAsync()
    {
        while (Bytes < BytesMax)
        {
            var store = chance.OneIn(2) ? _busiest : chance.Pick(s_stores);
            for (var left = chance.Between(1, RowMax); left > 0; left--)
            {
                await WriteAsync(store);
            }
            await life.World.Routines.DelayAsync(chance.Between(1000, 30_000));
        }
    }

    public void JudgeSize(NodeMachine machine)
    {
        var recent = _uploads.Count(began => life.Now - began < FreedWithin);
        var bytes = machine.Disk.Chunks.Values.Sum(static chunk => (long)chunk.Length);
        var objects = _live.Count(static value => value.Store == StoreName.Objects);
        if (bytes > ((objects + recent) * (long)_valueBytes) + OtherChunkBytes)
        {
            life.World.Verdicts.Add(
                "size", $"{machine} has {bytes} bytes of chunks for {objects} objects of {_valueBytes} bytes");
        }
    }

    private async Task WriteAsync(StoreName name)
    {
        if (life.Pick(name, chance) is not { } store)
        {
            return;
        }
        var (value, began) = (new byte[_valueBytes], life.Now);
        Array.Fill(value, (byte)'v');
        BitConverter.TryWriteBytes(value, ++_serial);
        var key = _serial % _keysPerStore;
        Bytes += value.Length;
        _live.Add((name, name == StoreName.Keys ? _serial : key));
        if (store is ObjectStore)
        {
            _uploads.Add(began);
        }
        if (!await PlainWrites.WriteAsync(store, $"long-{key}", value) && life.WasCalmSince(began))
        {
            life.World.Verdicts.Add("progress", $"a healthy majority has not taken {value.Length} bytes in {name}");
        }
    }
}
