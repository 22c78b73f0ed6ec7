using Synod.Storage.Disks;

namespace Synod.Server.Learning.Stories;

/// <summary>The result of a write to <see cref="StoryFiles"/>.</summary>
internal enum WriteFate
{
    /// <summary>The write reaches the disk.</summary>
    Done,

    /// <summary>The disk is full. Nothing is written, and the caller gets an error.</summary>
    NoSpace,

    /// <summary>
    /// The power fails during the write. A file that is written in place is torn, and the caller gets no result.
    /// </summary>
    PowerFails,
}

/// <summary>
/// The data directory of a scenario, in memory. The scenario defines the result of each write in advance. Only the
/// operations that scenarios need are supported.
/// </summary>
/// <param name="fates">The results of the first writes. All later writes succeed.</param>
internal sealed class StoryFiles(params WriteFate[] fates) : IDisk
{
    private readonly SortedDictionary<string, byte[]> _files = new(StringComparer.Ordinal);
    private readonly Queue<WriteFate> _fates = new(fates);
    private readonly Queue<DiskCompletion> _completions = [];

    /// <summary>Whether the power has failed. Then no operation works until <see cref="TurnOn"/>.</summary>
    public bool IsOff { get; private set; }

    /// <summary>Restarts the machine. All further writes succeed.</summary>
    public void TurnOn()
    {
        IsOff = false;
        _fates.Clear();
        _completions.Clear();
    }

    /// <inheritdoc/>
    public IReadOnlyList<string> List() => [.. _files.Keys];

    /// <inheritdoc/>
    public long LengthOf(string name) => _files[name].Length;

    /// <inheritdoc/>
    public int Read(string name, long offset, Span<byte> into)
    {
        var rest = _files[name].AsSpan(checked((int)offset));
        var length = Math.Min(rest.Length, into.Length);
        rest[..length].CopyTo(into);
        return length;
    }

    /// <inheritdoc/>
    public void Submit(in DiskRequest request)
    {
        if (IsOff)
        {
            return;
        }
        var isWrite = request.Operation is DiskOperation.WriteAndSync or DiskOperation.ReplaceWhole;
        var fate = isWrite && _fates.Count > 0 ? _fates.Dequeue() : WriteFate.Done;
        IsOff = fate == WriteFate.PowerFails;
        if (fate == WriteFate.NoSpace)
        {
            _completions.Enqueue(new DiskCompletion(request.Id, "the disk is full", OutOfSpace: true));
            return;
        }
        Carry(request);
        if (!IsOff)
        {
            _completions.Enqueue(new DiskCompletion(request.Id, null, OutOfSpace: false));
        }
    }

    /// <inheritdoc/>
    public bool TryTakeCompletion(out DiskCompletion completion) => _completions.TryDequeue(out completion);

    private void Carry(in DiskRequest request)
    {
        switch (request.Operation)
        {
            case DiskOperation.CreateZeroFilled:
                _files[request.Name] = new byte[request.Length];
                break;
            case DiskOperation.WriteAndSync:
                var bytes = request.Bytes.Span[..(IsOff ? request.Bytes.Length / 2 : request.Bytes.Length)];
                bytes.CopyTo(_files[request.Name].AsSpan(checked((int)request.Offset)));
                break;
            case DiskOperation.ReplaceWhole:
                // The file is replaced completely or not at all.
                if (!IsOff)
                {
                    _files[request.Name] = request.Bytes.ToArray();
                }
                break;
            case DiskOperation.Delete:
                _files.Remove(request.Name);
                break;
            default:
                throw new NotSupportedException($"The disk of a scenario does not support {request.Operation}.");
        }
    }
}
