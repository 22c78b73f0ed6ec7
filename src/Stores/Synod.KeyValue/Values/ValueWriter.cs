using Synod.Contracts;
using Synod.KeyValue.Versions;
using Synod.Paxos;
using Synod.Storage.Values;

namespace Synod.KeyValue.Values;

/// <summary>
/// Writes the oldest long values of a store to files. A value leaves the memory only when its file is durable. So a
/// snapshot never names a file that a crash can take, and a failed write loses nothing.
/// </summary>
internal sealed class ValueWriter(ValueTable values, VersionTable versions, ValueFiles files, ValueOptions options)
{
    /// <summary>The queue may have this many more entries of freed versions than of others.</summary>
    private const int StaleEntriesMax = 1024;

    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(2);

    /// <summary>The values of <see cref="_file"/>. A freed version is removed, as its number is reused.</summary>
    private readonly SortedDictionary<uint, ValuePlace> _inFile = [];

    /// <summary>The versions of <see cref="_file"/>, in order.</summary>
    private readonly List<Entry> _taken = [];

    private Queue<Entry> _waiting = new();
    private int _count;
    private ValueFile? _file;
    private Instant _retryAt = Instant.Never;

    /// <summary>After a failure, the next attempt waits for this many bytes, or for <see cref="_retryAt"/>.</summary>
    private long _retryAtBytes;

    /// <summary>The revision tells a version from a later one with the same number.</summary>
    private readonly record struct Entry(uint Number, long ModRevision);

    /// <summary>The bytes of the long values in memory.</summary>
    public long Bytes { get; private set; }

    /// <summary>Whether the last file has failed, and the next attempt is not due.</summary>
    public bool IsResting => _retryAtBytes > 0;

    public void Add(uint number, int length)
    {
        if (_waiting.Count > (2 * _count) + StaleEntriesMax)
        {
            _waiting = new Queue<Entry>(_waiting.Where(IsWaiting).Distinct());
        }

        _waiting.Enqueue(new Entry(number, versions[number].ModRevision));
        _count++;
        Bytes += length;
    }

    public void Remove(uint number, int length)
    {
        _inFile.Remove(number);
        _count--;
        Bytes -= length;
    }

    /// <summary>
    /// Continues to write, and waits for the disk if it is far behind. Spans of values become invalid.
    /// </summary>
    /// <exception cref="StateStorageException">No file can be written, and the memory is exhausted.</exception>
    public void Write()
    {
        while (_file is not null || Bytes > options.MemoryBytes)
        {
            files.Poll();
            if (_file is { State: ValueFileState.Durable or ValueFileState.Failed })
            {
                Finish(_file);
            }

            if (!files.IsWriting && Bytes > Math.Max(options.MemoryBytes, _retryAtBytes))
            {
                Begin();
            }

            if (Bytes <= 2L * options.MemoryBytes || !files.TryWait())
            {
                return;
            }
        }
    }

    /// <returns>When the next turn is due.</returns>
    public Instant Turn(Instant now)
    {
        (_retryAtBytes, _retryAt) = now >= _retryAt ? (0, Instant.Never) : (_retryAtBytes, _retryAt);
        Write();
        _retryAt = IsResting ? Instant.Min(_retryAt, now + RetryAfter) : Instant.Never;
        return _file is not null ? now + PollEvery : _retryAt;
    }

    /// <summary>Gives up the writer's own use of its file.</summary>
    public void EndFile()
    {
        _file?.Users -= 1;
        _file = null;
        _taken.Clear();
        _inFile.Clear();
    }

    private bool IsWaiting(Entry entry) =>
        versions[entry.Number].ModRevision == entry.ModRevision && values.AwaitsFile(in versions[entry.Number])
        && !_inFile.ContainsKey(entry.Number);

    private void Begin()
    {
        var (buffer, length) = (Array.Empty<byte>(), 0);
        for (; _waiting.TryPeek(out var entry); _waiting.Dequeue())
        {
            if (!IsWaiting(entry))
            {
                continue;
            }

            var value = values.Of(in versions[entry.Number]);
            buffer = length == 0 ? files.Buffer(value.Length, options.FileBytes) : buffer;
            if (value.Length > buffer.Length - length)
            {
                break;
            }

            value.CopyTo(buffer.AsSpan(length));
            _inFile.Add(entry.Number, new ValuePlace(0, length, value.Length, Crc32C.Of(value)));
            _taken.Add(entry);
            length += value.Length;
        }

        Check.That(length > 0);
        (_file, _retryAtBytes) = (files.Write(buffer.AsMemory(0, length)), 0);
    }

    private void Finish(ValueFile file)
    {
        if (file.State == ValueFileState.Failed)
        {
            _waiting = new Queue<Entry>(_taken.Concat(_waiting));
            _retryAtBytes = Bytes + options.MemoryBytes;
            EndFile();
            if (Bytes > options.UnwrittenBytesMax)
            {
                throw new StateStorageException(
                    $"The values do not fit into memory, and cannot be written: {files.WriteError}. Free disk space, "
                    + "and start the node again.", isTemporary: true);
            }

            return;
        }

        foreach (var entry in _taken)
        {
            if (_inFile.TryGetValue(entry.Number, out var place))
            {
                values.MoveToFile(entry.Number, file, place with { File = file.Number });
            }
        }

        values.BytesFiledSinceSnapshot += file.Length;
        EndFile();
    }
}
