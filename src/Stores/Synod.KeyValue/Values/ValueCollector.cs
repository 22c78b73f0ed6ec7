using Synod.KeyValue.Versions;
using Synod.Paxos;
using Synod.Storage.Values;

namespace Synod.KeyValue.Values;

/// <summary>
/// Empties the files that are suspect, or more than half unused. It reads their values back into memory, from where
/// the <see cref="ValueWriter"/> takes them again. No index leads from a file to its versions, so one pass over all
/// versions serves many files.
/// </summary>
internal sealed class ValueCollector(ValueTable values, VersionTable versions, ValueWriter writer, ValueOptions options)
{
    private const int VersionsPerTurn = 4096;
    private const int BytesPerTurn = 64 << 10;

    /// <summary>A pass must free at least this part of the values in files.</summary>
    private const int WorthwhileDivisor = 16;

    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(1);

    /// <summary>A value that no peer has would cause one pass after the other.</summary>
    private static readonly TimeSpan LookAfterDamage = TimeSpan.FromSeconds(10);

    private Instant _lookAt;

    /// <summary>The next version of the pass; 0 between passes.</summary>
    private uint _next;

    /// <returns>Whether there is more to do at once.</returns>
    public bool Turn(Instant now, bool isReclaiming)
    {
        if (_next == 0 && now >= _lookAt && !isReclaiming)
        {
            _lookAt = now + LookEvery;
            _next = Choose() ? 1u : 0;
        }

        // Clients get the disk first, unless more than half of all files is unused.
        var isUrgent = values.FileBytes > 2 * values.FiledBytes;
        if (_next == 0 || writer.IsResting || (writer.Bytes > options.MemoryBytes + options.FileBytes && !isUrgent))
        {
            return false;
        }

        for (var (visits, bytes) = (0, 0); visits < VersionsPerTurn && bytes < BytesPerTurn && _next != 0; visits++)
        {
            ref var record = ref versions[_next];
            if (record.IsInFile && values.UseOf(in record) is { IsCollected: true })
            {
                bytes += values.LengthOf(in record);
                try
                {
                    values.MoveToMemory(_next);
                }
                catch (DamagedValueException)
                {
                    _lookAt = now + LookAfterDamage; // The files have noted the value, and a peer sends it.
                }
            }

            _next = _next + 1 < versions.End ? _next + 1 : 0;
        }

        return _next != 0;
    }

    private bool Choose()
    {
        var (unused, hasSuspect) = (0L, false);
        foreach (var use in values.Uses)
        {
            use.IsCollected = use.File.IsSuspect || use.LiveBytes < use.File.Length / 2;
            unused += use.IsCollected ? use.File.Length - use.LiveBytes : 0;
            hasSuspect |= use.File.IsSuspect;
        }

        return hasSuspect || unused >= Math.Max(options.FileBytes, values.FiledBytes / WorthwhileDivisor);
    }
}
