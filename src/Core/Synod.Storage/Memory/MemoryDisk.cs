using Synod.Storage.Disks;

namespace Synod.Storage.Memory;

/// <summary>
/// An actor's handle on a <see cref="MemoryDirectory"/>. Every request completes within its submission.
/// </summary>
internal sealed class MemoryDisk(MemoryDirectory directory) : IDisk
{
    private readonly Queue<DiskCompletion> _done = new();
    private readonly SortedDictionary<string, MemoryFile> _aside = new(StringComparer.Ordinal);

    public IReadOnlyList<string> List()
    {
        lock (directory.Gate)
        {
            return [.. directory.Files.Keys];
        }
    }

    public long LengthOf(string name)
    {
        lock (directory.Gate)
        {
            return Find(name).Length;
        }
    }

    public int Read(string name, long offset, Span<byte> into)
    {
        lock (directory.Gate)
        {
            return Find(name).Read(offset, into);
        }
    }

    public void Submit(in DiskRequest request)
    {
        string? error = null;
        lock (directory.Gate)
        {
            try
            {
                Do(request);
            }
            catch (IOException e)
            {
                error = $"{request.Operation} of {request.Name}: {e.Message}";
            }
        }
        _done.Enqueue(new DiskCompletion(request.Id, error, OutOfSpace: false));
    }

    public bool TryTakeCompletion(out DiskCompletion completion) => _done.TryDequeue(out completion);

    private void Do(in DiskRequest request)
    {
        switch (request.Operation)
        {
            case DiskOperation.CreateZeroFilled:
                directory.Files[request.Name] = new MemoryFile(request.Length);
                break;
            case DiskOperation.WriteAndSync:
                Find(request.Name).Write(request.Offset, request.Bytes.Span);
                break;
            case DiskOperation.ReplaceWhole:
                var file = new MemoryFile(0);
                file.Write(0, request.Bytes.Span);
                directory.Files[request.Name] = file;
                break;
            case DiskOperation.Delete:
                directory.Files.Remove(request.Name);
                break;
            case DiskOperation.AppendAside:
                if (request.Offset == 0)
                {
                    _aside[request.Name] = new MemoryFile(0);
                }
                _aside[request.Name].Write(request.Offset, request.Bytes.Span);
                break;
            case DiskOperation.FinishAside:
                directory.Files[request.Name] = _aside[request.Name];
                _aside.Remove(request.Name);
                break;
            default:
                _aside.Remove(request.Name);
                break;
        }
    }

    private MemoryFile Find(string name) => directory.Files.TryGetValue(name, out var file)
        ? file
        : throw new FileNotFoundException($"{name} does not exist in {directory.Path}");
}
