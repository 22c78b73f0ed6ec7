using Synod.Server.CommandLine;

namespace Synod.Server.Undo.Files;

/// <summary>
/// Sorts entries by name with limited memory: it writes sorted runs to temporary files, and merges them. Of several
/// entries with one name, the last one counts.
/// </summary>
/// <param name="isDescending">Whether the last name comes first.</param>
/// <param name="runBytesMax">The memory for entries that are not in a file yet.</param>
internal sealed class SortedEntries(bool isDescending = false, int runBytesMax = 16 << 20) : IDisposable
{
    /// <summary>So many runs of one level become one run of the next. That limits the open files.</summary>
    private const int RunsPerLevel = 16;

    private const int EntryOverheadBytes = 150;
    private const byte NoSkip = byte.MaxValue;

    private readonly Comparer<(Entry Entry, int Age)> _order = Comparer<(Entry Entry, int Age)>.Create((x, y) =>
        x.Entry.Name.AsSpan().SequenceCompareTo(y.Entry.Name) is not 0 and var order
            ? (isDescending ? -order : order)
            : x.Age.CompareTo(y.Age));

    /// <summary>The oldest run is first.</summary>
    private readonly List<(FileStream File, long Count, int Level)> _runs = [];

    private readonly List<(Entry Entry, int Age)> _recent = [];
    private long _recentBytes;

    public void Add(Entry entry)
    {
        _recent.Add((entry, -_recent.Count));
        _recentBytes += EntryOverheadBytes + entry.Name.Length + entry.Digest.Length + entry.Data.Length;
        if (_recentBytes >= runBytesMax)
        {
            Spill();
        }
    }

    /// <summary>The entries that count. Only one enumeration may be open at a time.</summary>
    public IEnumerable<Entry> Read() => Merge(firstRun: 0).Where(static entry => !entry.IsRemoval);

    public void Dispose() => _runs.ForEach(static run => run.File.Dispose());

    private static IEnumerable<Entry> ReadRun(FileStream file, long count)
    {
        file.Position = 0;
        using var reader = new BinaryReader(file, System.Text.Encoding.UTF8, leaveOpen: true);
        for (; count > 0; count--)
        {
            yield return new Entry(Bytes(), Bytes(), Bytes())
            {
                Skip = reader.ReadByte() is not NoSkip and var skip ? (Verdict)skip : null,
                IsRemoval = reader.ReadBoolean(),
                Bytes = reader.Read7BitEncodedInt64(),
            };
        }

        byte[] Bytes() => reader.ReadBytes(reader.Read7BitEncodedInt());
    }

    private static void Write(BinaryWriter writer, Entry entry)
    {
        foreach (var bytes in (ReadOnlySpan<byte[]>)[entry.Name, entry.Digest, entry.Data])
        {
            writer.Write7BitEncodedInt(bytes.Length);
            writer.Write(bytes);
        }
        writer.Write((byte?)entry.Skip ?? NoSkip);
        writer.Write(entry.IsRemoval);
        writer.Write7BitEncodedInt64(entry.Bytes);
    }

    private void Spill()
    {
        var first = _runs.Count;
        var level = 0;
        for (; first >= RunsPerLevel && _runs[first - RunsPerLevel].Level == level; level++)
        {
            first -= RunsPerLevel;
        }
        var file = TemporaryFile.Create();
        using var writer = new BinaryWriter(file, System.Text.Encoding.UTF8, leaveOpen: true);
        var count = 0L;
        foreach (var entry in Merge(first))
        {
            Write(writer, entry);
            count++;
        }
        _runs[first..].ForEach(static run => run.File.Dispose());
        _runs.RemoveRange(first, _runs.Count - first);
        _runs.Add((file, count, level));
        _recent.Clear();
        _recentBytes = 0;
    }

    /// <summary>The newest entry of each name, from the runs that begin with one, and from the memory.</summary>
    private IEnumerable<Entry> Merge(int firstRun)
    {
        _recent.Sort(_order);
        var sources = _runs[firstRun..].Select(static run => ReadRun(run.File, run.Count))
            .Append(_recent.Select(static each => each.Entry)).Reverse();
        var heads = new PriorityQueue<IEnumerator<Entry>, (Entry Entry, int Age)>(_order);
        foreach (var (age, source) in sources.Index())
        {
            Advance(source.GetEnumerator(), age);
        }
        byte[]? last = null;
        while (heads.TryDequeue(out var source, out var head))
        {
            if (last is null || !head.Entry.Name.AsSpan().SequenceEqual(last))
            {
                yield return head.Entry;
            }
            last = head.Entry.Name;
            Advance(source, head.Age);
        }

        void Advance(IEnumerator<Entry> source, int age)
        {
            if (source.MoveNext())
            {
                heads.Enqueue(source, (source.Current, age));
            }
        }
    }
}
