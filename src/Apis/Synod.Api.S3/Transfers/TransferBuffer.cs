using Synod.Blobs;
using Synod.Contracts.Memory;
using Synod.Hosting.Limits;
using Synod.Hosting.Serving;

namespace Synod.Api.S3.Transfers;

/// <summary>
/// A chunk or an answer on its way from or to a client. Its bytes lie in memory, until the <see cref="SlowClientRule"/>
/// moves them to the disk. Call one method at a time.
/// </summary>
/// <param name="budget">Counts the memory.</param>
/// <param name="takenBytes">The bytes that the caller has taken from that budget for this buffer.</param>
/// <param name="time">The clock.</param>
internal sealed class TransferBuffer(ByteBudget budget, int takenBytes, TimeProvider time) : IDisposable
{
    private readonly SlowClientRule _rule = new(budget, time);
    private int _takenBytes = takenBytes;
    private bool _hasTriedSpill;

    /// <summary>The bytes, while they are in memory.</summary>
    private ReadOnlyMemory<byte> _bytes;

    /// <summary>The room for an upload, which begins with those bytes.</summary>
    private Memory<byte> _room;
    private SpillQueue? _spilled;
    private Task<ReadOnlyMemory<byte>>? _loading;

    public int Length => (int)(_spilled?.Bytes ?? 0) + _bytes.Length;

    public bool HoldsScarceMemory => _takenBytes > 0 && budget.FreeBytes <= 0;

    /// <summary>Whether <see cref="Content"/> needs <see cref="MoveToAsync"/> first.</summary>
    public bool IsSpilled => _spilled is not null;

    public ReadOnlyMemory<byte> Content => _bytes;

    /// <summary>Makes this an empty buffer for <see cref="AddAsync"/>.</summary>
    public void BeginWithRoom(int bytes)
    {
        _room = LentMemory.Rent(bytes);
        _bytes = _room[..0];
    }

    /// <summary>Takes over a content that is still being read.</summary>
    public void BeginWith(Task<ReadOnlyMemory<byte>> loading) => _loading = loading;

    /// <summary>Waits for that content, and throws its failure.</summary>
    public async ValueTask LoadAsync()
    {
        if (_loading is not null)
        {
            _bytes = await _loading;
            _loading = null;
        }
    }

    public async ValueTask AddAsync(ReadOnlyMemory<byte> piece)
    {
        if (_spilled is null)
        {
            piece.CopyTo(_room[_bytes.Length..]);
            _bytes = _room[..(_bytes.Length + piece.Length)];
        }
        else if (await _spilled.AddAsync(piece) < piece.Length)
        {
            throw new BlobException(BlobFailure.NoSpace, "The disk of this node cannot take a slow upload.");
        }
    }

    /// <summary>Removes the first bytes, and returns how many.</summary>
    public async ValueTask<int> TakeAsync(Memory<byte> into)
    {
        if (_spilled is not null)
        {
            return await _spilled.TakeAsync(into);
        }
        var count = Math.Min(into.Length, _bytes.Length);
        _bytes[..count].CopyTo(into);
        _bytes = _bytes[count..];
        return count;
    }

    /// <summary>Moves all bytes into the room of an empty buffer.</summary>
    public async Task MoveToAsync(TransferBuffer other)
    {
        while (Length > 0)
        {
            var count = await TakeAsync(other._room[other._bytes.Length..]);
            other._bytes = other._room[..(other._bytes.Length + count)];
        }
    }

    /// <summary>Ends with the task, or after the bytes have left the memory because of it.</summary>
    public async ValueTask SpillDuringAsync(Task wait)
    {
        if (_takenBytes == 0 || _hasTriedSpill || !await _rule.MustSpillAsync(wait))
        {
            return;
        }
        _hasTriedSpill = true;
        await (_loading ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_loading is { IsCompletedSuccessfully: false })
        {
            FreeMemory(); // The reader of the buffer gets the failure.
            return;
        }
        await LoadAsync();
        var spilled = new SpillQueue(budget.Spill!);
        if (await spilled.AddAsync(_bytes) < _bytes.Length)
        {
            spilled.Dispose(); // The stall rule now decides how long the client may keep the memory.
            return;
        }
        _spilled = spilled;
        FreeMemory();
    }

    public void Dispose()
    {
        _spilled?.Dispose();
        FreeMemory();
    }

    private void FreeMemory()
    {
        LentMemory.Release(_bytes);
        _bytes = default;
        _room = default;
        budget.Return(_takenBytes);
        _takenBytes = 0;
    }
}
