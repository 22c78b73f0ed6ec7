using System.IO.Pipelines;
using Synod.Api.Redis.Protocol;
using Synod.Hosting.Channels;
using Synod.Hosting.Limits;
using Synod.Hosting.Serving;

namespace Synod.Api.Redis.Connections;

/// <summary>Reads the bytes of one client, within the memory for requests. See docs/decisions/0034.</summary>
/// <param name="channel">The connection. Its input keeps the bytes that were read ahead.</param>
/// <param name="budget">The memory for the requests of all clients.</param>
internal sealed class ClientInput(ClientChannel channel, ByteBudget budget)
{
    /// <summary>The most bytes of one <see cref="TryTake"/>. Otherwise a pipeline would be in memory twice.</summary>
    private const int SliceBytesMax = 64 * 1024;

    /// <summary><see cref="TryTakeRestAsync"/> adds nothing to one batch above this many bytes.</summary>
    private const int RestBytesMax = 3 * SliceBytesMax;

    /// <summary>A client may wait for earlier answers before it completes a command, so this time is short.</summary>
    private static readonly TimeSpan RestPatience = TimeSpan.FromMilliseconds(1);

    /// <summary>How often a connection that waits for memory checks the budget.</summary>
    private static readonly TimeSpan BudgetCheckInterval = TimeSpan.FromMilliseconds(100);

    private long _aheadBytes;
    private long _restBytes;
    private bool _wasSliceFull;

    /// <summary>Whether the last <see cref="TryTake"/> has found memory for none of its bytes.</summary>
    private bool _lacksMemory;

    /// <summary>Whether the input can hold more bytes than the memory of each connection covers.</summary>
    private bool _hasReadAhead;

    /// <summary>The bytes that <see cref="Received"/> would have if no command had ended since the last read.</summary>
    private long _takenBytes;

    /// <summary>A failed read ahead. It throws later, because the connection must not end during its flush.</summary>
    private Task<ReadResult>? _failed;

    public ReceiveBuffer Received { get; } = new(budget);

    /// <summary>The caller passes all of <see cref="Received"/> to it before the next read.</summary>
    public RespParser Parser { get; } = new();

    /// <summary>Whether the client has ended its input, and all of it was taken.</summary>
    public bool HasEnded { get; private set; }

    /// <summary>Whether this client keeps memory that others need.</summary>
    public bool HoldsScarceMemory =>
        (_aheadBytes + _restBytes > ReceiveBuffer.BytesMin || Received.IsLarge) && budget.IsShort;

    /// <summary>Whether further bytes probably follow. Ask when all complete commands are consumed.</summary>
    public bool ExpectsRest => (_wasSliceFull || !Received.Span.IsEmpty)
        && !HasEnded && _failed is null && _restBytes < RestBytesMax && !budget.IsShort;

    /// <summary>Waits for bytes. The caller must pass the result to <see cref="TryTake"/>.</summary>
    public ValueTask<ReadResult> ReadAsync()
    {
        ReleaseRest();
        if (Received.Span.Length < _takenBytes)
        {
            _takenBytes = Received.Span.Length;
            channel.ContinueWithNextRequest();
        }
        if (_failed is not null)
        {
            return new ValueTask<ReadResult>(_failed);
        }
        // A command that returns from the disk waits for memory, so its connection must hold no other bytes.
        if (_lacksMemory && !_hasReadAhead)
        {
            CountAhead(0);
        }
        return (Received.IsLarge || _lacksMemory) && _aheadBytes == 0
            ? channel.ReadAsync(new OpenCommand(Received, Parser, budget) { LacksMemory = _lacksMemory })
            : channel.ReadAsync(isInRequest: Received.IsLarge);
    }

    /// <summary>
    /// Moves bytes to <see cref="Received"/>, as far as there is memory. Without any, the next read lets the command
    /// wait on the disk. Returns false if that has not helped.
    /// </summary>
    public bool TryTake(in ReadResult read)
    {
        var slice = read.Buffer.Slice(0, Math.Min(read.Buffer.Length, SliceBytesMax));
        CountAhead(read.Buffer.Length - slice.Length);
        while (!Received.TryAppend(slice, _aheadBytes + _restBytes))
        {
            slice = slice.Slice(0, Received.RoomBytes);
            CountAhead(read.Buffer.Length - slice.Length);
        }
        var hasLackedMemory = _lacksMemory;
        _lacksMemory = slice.IsEmpty && _aheadBytes > 0;
        _hasReadAhead &= _aheadBytes > 0;
        _takenBytes += slice.Length;
        _wasSliceFull = slice.Length == SliceBytesMax;
        HasEnded = read.IsCompleted && _aheadBytes == 0;
        channel.Input.AdvanceTo(slice.End);
        return !(hasLackedMemory && _lacksMemory);
    }

    /// <summary>
    /// Takes bytes that follow at once, so that a pipeline which arrives in parts runs as one batch. They count in the
    /// budget until the next <see cref="ReadAsync"/>, because the batch keeps their commands.
    /// </summary>
    public async Task<bool> TryTakeRestAsync()
    {
        var reading = channel.Input.ReadAsync().AsTask();
        await ((Task)reading).WaitAsync(RestPatience).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var before = Received.Span.Length;
        if (await EndReadAsync(reading).ConfigureAwait(false) is not { } read || !TryTake(read))
        {
            return false;
        }
        var bytes = Received.Span.Length - before;
        budget.Take(bytes);
        _restBytes += bytes;
        return bytes > 0;
    }

    /// <summary>
    /// Reads until a task has ended, unless memory is short. Many clients send a whole pipeline before they read its
    /// first answer. Without this, such a client and the node would wait for each other.
    /// </summary>
    public async Task ReadAheadAsync(Task until)
    {
        for (var hasEnded = _failed is not null; !hasEnded && !until.IsCompleted;)
        {
            if (HoldsScarceMemory)
            {
                await until.WaitAsync(BudgetCheckInterval).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                continue;
            }
            var reading = channel.Input.ReadAsync().AsTask();
            await Task.WhenAny(reading, until).ConfigureAwait(false);
            if (await EndReadAsync(reading).ConfigureAwait(false) is not { } read)
            {
                return;
            }
            hasEnded = read.IsCompleted;
            _hasReadAhead = true;
            CountAhead(read.Buffer.Length);
            channel.Input.AdvanceTo(read.Buffer.Start, read.Buffer.End);
        }
        channel.Input.CancelPendingRead(); // All bytes count as examined, so the next read would wait for more.
    }

    /// <summary>Returns all memory to the budget.</summary>
    public void Release()
    {
        CountAhead(0);
        ReleaseRest();
        Received.Release();
    }

    /// <summary>Cancels a read that still waits. Returns null if it has failed.</summary>
    private async Task<ReadResult?> EndReadAsync(Task<ReadResult> reading)
    {
        if (!reading.IsCompleted)
        {
            channel.Input.CancelPendingRead();
        }
        await ((Task)reading).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _failed = reading.IsCompletedSuccessfully ? null : reading;
        return _failed is null ? await reading.ConfigureAwait(false) : null;
    }

    private void ReleaseRest()
    {
        if (_restBytes > 0)
        {
            budget.Return(_restBytes);
            _restBytes = 0;
        }
    }

    private void CountAhead(long bytes)
    {
        if (bytes != _aheadBytes)
        {
            budget.Take(bytes - _aheadBytes);
            _aheadBytes = bytes;
        }
    }
}
