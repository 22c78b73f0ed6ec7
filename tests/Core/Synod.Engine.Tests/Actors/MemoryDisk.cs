using Synod.Storage.Disks;

namespace Synod.Engine.Tests;

/// <summary>A disk in memory that has done everything before it is asked.</summary>
internal sealed class MemoryDisk : IDisk
{
    private SortedDictionary<string, byte[]> _files = new(StringComparer.Ordinal);
    private readonly Dictionary<string, List<byte>> _unfinished = [];
    private readonly Queue<DiskCompletion> _done = new();

    /// <summary>The same files, as the next process finds them.</summary>
    public MemoryDisk Reopened()
    {
        _unfinished.Clear();
        _done.Clear();
        return this;
    }

    /// <summary>Whether files that grow by appends, or are replaced, find no space.</summary>
    public bool IsFull { get; set; }

    public long BytesRead { get; private set; }

    /// <summary>Another actor's handle on the same files.</summary>
    public MemoryDisk OtherHandle() => new() { _files = _files };

    public void Cut(string name, int length) => _files[name] = _files[name][..length];

    public void Lose(string name) => _files.Remove(name);

    public bool TryWait() => true;

    /// <summary>A disk of its own with the same finished files.</summary>
    public MemoryDisk Copy()
    {
        var copy = new MemoryDisk();
        foreach (var (name, bytes) in _files)
        {
            copy._files[name] = [.. bytes];
        }
        return copy;
    }

    public void Rot(string name, int offset) => _files[name][offset] ^= 1;

    public IReadOnlyList<string> List() => [.. _files.Keys];

    public long LengthOf(string name) => Find(name).Length;

    public int Read(string name, long offset, Span<byte> into)
    {
        var file = Find(name);
        var count = (int)Math.Clamp(file.Length - offset, 0, into.Length);
        file.AsSpan((int)offset, count).CopyTo(into);
        BytesRead += count;
        return count;
    }

    public void Submit(in DiskRequest request)
    {
        if (IsFull && request.Operation is DiskOperation.AppendAside or DiskOperation.ReplaceWhole)
        {
            _done.Enqueue(new DiskCompletion(request.Id, "no space", OutOfSpace: true));
            return;
        }

        switch (request.Operation)
        {
            case DiskOperation.CreateZeroFilled:
                _files[request.Name] = new byte[request.Length];
                break;
            case DiskOperation.WriteAndSync:
                request.Bytes.Span.CopyTo(_files[request.Name].AsSpan((int)request.Offset));
                break;
            case DiskOperation.ReplaceWhole:
                _files[request.Name] = request.Bytes.ToArray();
                break;
            case DiskOperation.AppendAside when request.Offset == 0:
                _unfinished[request.Name] = [.. request.Bytes.Span];
                break;
            case DiskOperation.AppendAside:
                _unfinished[request.Name].AddRange(request.Bytes.Span);
                break;
            case DiskOperation.FinishAside:
                _files[request.Name] = [.. _unfinished[request.Name]];
                _unfinished.Remove(request.Name);
                break;
            case DiskOperation.DropAside:
                _unfinished.Remove(request.Name);
                break;
            default:
                _files.Remove(request.Name);
                break;
        }
        _done.Enqueue(new DiskCompletion(request.Id, null, false));
    }

    public bool TryTakeCompletion(out DiskCompletion completion) => _done.TryDequeue(out completion);

    private byte[] Find(string name) => _files.GetValueOrDefault(name) ?? throw new FileNotFoundException(name);
}
