using Synod.Storage.Disks;

namespace Synod.Explorer.Tests.Storage;

/// <summary>The result of a disk request.</summary>
internal enum Fate
{
    Done,

    /// <summary>Failed or interrupted. The disk is unchanged.</summary>
    LeftNothing,

    /// <summary>Failed or interrupted in the middle. The file is neither the old nor the new one.</summary>
    LeftTorn,

    /// <summary>Failed or interrupted after everything was written.</summary>
    LeftAll,
}

/// <summary>A disk on which the test decides the result of each request.</summary>
internal sealed class FaultyDisk : IDisk
{
    private readonly SortedDictionary<string, byte[]> _files = new(StringComparer.Ordinal);
    private readonly Queue<DiskRequest> _requests = new();
    private readonly Queue<DiskCompletion> _completions = new();

    public string Oldest => _requests.TryPeek(out var oldest) ? $"{oldest.Operation} {oldest.Name}" : "no request";

    /// <summary>The possible results of the oldest request. Without a request the list is empty.</summary>
    public IEnumerable<Fate> Fates => !_requests.TryPeek(out var oldest) ? []
        : oldest.Operation == DiskOperation.WriteAndSync
            ? [Fate.Done, Fate.LeftNothing, Fate.LeftTorn, Fate.LeftAll]
            : [Fate.Done, Fate.LeftNothing, Fate.LeftAll];

    public void EndOldest(Fate fate)
    {
        var request = _requests.Dequeue();
        Carry(request, fate);
        _completions.Enqueue(new DiskCompletion(request.Id, fate == Fate.Done ? null : "it failed", false));
    }

    /// <summary>Interrupts the oldest request with this result. The other requests have no effect.</summary>
    public void Crash(Fate fate)
    {
        if (_requests.TryPeek(out var oldest))
        {
            Carry(oldest, fate);
        }
        _requests.Clear();
        _completions.Clear();
    }

    private void Carry(in DiskRequest request, Fate fate)
    {
        if (fate == Fate.LeftNothing)
        {
            return;
        }
        if (request.Operation == DiskOperation.Delete)
        {
            _files.Remove(request.Name);
            return;
        }
        var bytes = request.Bytes.ToArray();
        if (fate == Fate.LeftTorn)
        {
            bytes.AsSpan(bytes.Length / 2).Clear();
        }
        _files[request.Name] = bytes;
    }

    public IReadOnlyList<string> List() => [.. _files.Keys];

    public long LengthOf(string name) => _files[name].Length;

    public int Read(string name, long offset, Span<byte> into)
    {
        var bytes = _files[name].AsSpan((int)offset);
        var length = Math.Min(bytes.Length, into.Length);
        bytes[..length].CopyTo(into);
        return length;
    }

    public void Submit(in DiskRequest request) => _requests.Enqueue(request);

    public bool TryTakeCompletion(out DiskCompletion completion) => _completions.TryDequeue(out completion);
}
