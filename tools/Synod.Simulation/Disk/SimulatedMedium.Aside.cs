using Synod.Paxos;

namespace Synod.Simulation.Disk;

/// <content>Files that grow beside the others and get their name when they are finished.</content>
internal sealed partial class SimulatedMedium
{
    private sealed class UnfinishedFile
    {
        public List<byte[]> Pieces { get; } = [];

        public long Length { get; set; }
    }

    private readonly Dictionary<string, UnfinishedFile> _unfinished = new(StringComparer.Ordinal);

    /// <summary>
    /// A planted bug: what is finished gets its name before it is synced, and is never synced at all.
    /// </summary>
    public bool RenamesBeforeSync { get; set; }

    /// <summary>False when there is no room.</summary>
    internal bool AppendAside(string name, long offset, ReadOnlySpan<byte> bytes)
    {
        if (offset == 0)
        {
            _unfinished[name] = new UnfinishedFile();
        }
        if (!HasRoomFor(bytes.Length))
        {
            return false;
        }
        Check.That(_unfinished.TryGetValue(name, out var file) && file.Length == offset);
        file.Pieces.Add(bytes.ToArray());
        file.Length += bytes.Length;
        return true;
    }

    internal void FinishAside(string name)
    {
        Check.That(_unfinished.Remove(name, out var file));
        var image = new FileImage(file.Length);
        var offset = 0L;
        foreach (var piece in file.Pieces)
        {
            image.Write(offset, piece);
            offset += piece.Length;
        }
        PutWhole(name, image);
        if (RenamesBeforeSync || SyncsAreLies)
        {
            _files[name] = new Image(image, new FileImage(image.Length));
            _unsynced.Add(new Range(name, 0, image.ToArray(0, image.Length), IsSettled: true));
        }
    }

    /// <summary>
    /// A crash in the middle of finishing: the name and all that is behind it are there, or nothing is.
    /// </summary>
    internal void MayFinishAside(string name)
    {
        if (_unfinished.ContainsKey(name) && draw() % 2 == 0)
        {
            FinishAside(name);
        }
    }

    internal void DropAside(string name) => _unfinished.Remove(name);
}
