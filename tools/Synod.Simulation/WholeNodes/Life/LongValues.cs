using Synod.Engine.Lifecycle;
using Synod.Paxos;
using Synod.Simulation.Time;

namespace Synod.Simulation.WholeNodes.Life;

/// <summary>A client that overwrites long values, one at a time. It judges that a calm cluster takes each.</summary>
internal sealed class LongValues(ClusterLife life, Chance chance)
{
    public const int ValueBytesMax = 1_000_000;

    private const int RowMax = 10;

    private static readonly StoreName[] s_stores = [StoreName.Keys, StoreName.Registers, StoreName.Objects];

    private readonly int _valueBytes = life.HasDays ? 30_000 : chance.Pick([50_000, 300_000, ValueBytesMax]);
    private readonly ulong _keysPerStore = chance.Pick([2UL, 16UL]);
    private readonly StoreName _busiest = chance.Pick(s_stores);
    private readonly Queue<Instant> _uploads = [];
    private readonly HashSet<(StoreName Store, ulong Key)> _live = [];
    private ulong _serial;
    private long _bytesOfKeys;

    /// <summary>Enough for the keys, with a history three times as long.</summary>
    public long QuotaBytes => Math.Max(4 << 20, 4 * (long)_keysPerStore * _valueBytes);

    /// <summary>The bytes of all values that were sent.</summary>
    public long Bytes { get; private set; }

    /// <summary>The bytes that a member with an empty disk needs. The keys keep history up to their quota.</summary>
    public long LiveBytes => Math.Min(QuotaBytes, _bytesOfKeys) + ((long)_live.Count * _valueBytes);

    public async Task RunAsync()
    {
        while (true)
        {
            var store = chance.OneIn(2) ? _busiest : chance.Pick(s_stores);
            for (var left = chance.Between(1, RowMax); left > 0; left--)
            {
                await WriteAsync(store);
            }
            await life.World.Routines.DelayAsync(chance.Between(1000, 30_000));
        }
    }

    /// <summary>The bytes of the objects that exist, or were written recently.</summary>
    public long ObjectBytesWithin(TimeSpan time)
    {
        while (_uploads.TryPeek(out var began) && life.Calendar.Awake - began >= time)
        {
            _uploads.Dequeue();
        }
        return (_live.Count(static value => value.Store == StoreName.Objects) + _uploads.Count) * (long)_valueBytes;
    }

    private async Task WriteAsync(StoreName name)
    {
        if (life.Pick(name, chance) is not { } store)
        {
            return;
        }
        var (value, began) = (new byte[_valueBytes], life.Now);
        Array.Fill(value, (byte)_serial); // A similar value would travel as a patch, and load no link or disk.
        for (var at = 0; at < value.Length; at += 10_000)
        {
            BitConverter.TryWriteBytes(value.AsSpan(at), chance.Next()); // Equal chunks would be stored once.
        }
        var key = ++_serial % _keysPerStore;
        Bytes += value.Length;
        _bytesOfKeys += name == StoreName.Keys ? value.Length : 0;
        if (name != StoreName.Keys)
        {
            _live.Add((name, key));
        }
        if (name == StoreName.Objects)
        {
            _uploads.Enqueue(life.Calendar.Awake);
        }
        if (!await PlainWrites.WriteAsync(store, $"long-{key}", value) && life.WasCalmSince(began))
        {
            life.World.Verdicts.Add("progress", $"a healthy majority has not taken {value.Length} bytes in {name}");
        }
    }
}
