using System.Buffers;
using System.IO.Pipelines;
using Synod.Hosting.Http;
using Synod.Hosting.Limits;
using Synod.Hosting.Serving;

namespace Synod.Hosting.Channels;

/// <summary>
/// The messages of a <see cref="ClientChannel"/> that its client has not read. They count in a budget that all clients
/// of the API share. Any thread may call it, and no member blocks.
/// </summary>
#pragma warning disable CA1001 // The sender leaves no spilled block when it ends.
internal sealed class ClientOutbox : IThreadPoolWorkItem
#pragma warning restore CA1001
{
    /// <summary>Every client can queue this much, so the clients that do not read cannot stop the others.</summary>
    public const int OwnBytes = 16 << 10;

    /// <summary>A client with more counts as if memory were short. It is disconnected at twice as much.</summary>
    private const long BacklogBytesMax = 128 << 20;

    /// <summary>A client is alone while the others hold at most this part of the budget.</summary>
    private const int OthersDivisor = 16;

    private readonly Lock _gate = new();
    private readonly BlockQueue _blocks = new();
    private readonly ClientChannel _channel;
    private readonly PipeWriter _output;
    private readonly ByteBudget _budget;
    private readonly Action _send;
    private TaskCompletionSource? _progress;
    private SpilledBlocks? _spilled;

    /// <summary>The block that a slow client reads is its own. Otherwise many would fill a small budget.</summary>
    private volatile int _ownBlockBytes;
    private long _unsent;
    private long _reserved;
    private bool _isSending;
    private int _isAborted;
    private int _isAwaited;
    private volatile bool _isBroken;

    public ClientOutbox(ClientChannel channel, PipeWriter output, ByteBudget budget) =>
        (_channel, _output, _budget, _send) = (channel, output, budget, Execute);

    /// <summary>With this many unsent bytes, the client must read before it is served again.</summary>
    public long AheadBytesMax { get; set; } = BacklogBytesMax;

    /// <summary>The longest time without progress, even if there is enough memory.</summary>
    public TimeSpan StalledMax { get; set; } = TimeSpan.MaxValue;

    /// <summary>Follows a false of <see cref="CheckRoom"/> when there can be room, on the thread pool.</summary>
    public Action? RoomAgain { get; set; }

    /// <summary>Further bytes that the API has taken from the budget for this client.</summary>
    public Func<long> HeldBytes { get; set; } = static () => 0;

    /// <summary>Whether the last byte of these bytes needs a write, and so a TLS record, of its own.</summary>
    public Func<ReadOnlyMemory<byte>, bool>? SeparatesLastByte { get; set; }

    public long UnsentBytes => Volatile.Read(ref _unsent);

    public bool IsAborted => Volatile.Read(ref _isAborted) != 0;

    /// <summary>
    /// For an API that has one writer, which awaits <see cref="SendWrittenAsync"/> before it writes again. Such an API
    /// must not use the other ways to send.
    /// </summary>
    public IBufferWriter<byte> Writer => _blocks;

    /// <summary>The bytes that wait in <see cref="Writer"/>.</summary>
    public long WrittenBytes => _blocks.Bytes;

    /// <summary>The unsent bytes that the budget does not count.</summary>
    private long SpilledBytes => (_spilled?.Bytes ?? 0) + _ownBlockBytes;

    /// <summary>
    /// Whether a further answer may be built. A client with a backlog gets none while memory is short, or while that
    /// backlog is on the disk. So the last quarter of the budget is for clients that read, and their short answers pass
    /// even a full budget.
    /// </summary>
    /// <param name="bytes">The length of the answer; 0 if it is short, and <c>int.MaxValue</c> if unknown.</param>
    /// <param name="reserved">The part of it that is reserved. A message never counts against itself.</param>
    public bool HasRoom(long bytes = 0, long reserved = 0)
    {
        var ahead = UnsentBytes + (bytes == 0 ? 0 : Volatile.Read(ref _reserved) - reserved);
        if (ahead > OwnBytes)
        {
            return ahead < AheadBytesMax && SpilledBytes == 0 && !_budget.IsShortWithout(reserved);
        }
        var hasRoom = bytes <= OwnBytes || _budget.Bytes - reserved <= _budget.BytesMax;
        if (!hasRoom)
        {
            _budget.Want();
        }
        return hasRoom;
    }

    /// <summary>Like <see cref="HasRoom"/>. After a false, <see cref="RoomAgain"/> follows.</summary>
    public bool CheckRoom(long bytes = 0, long reserved = 0)
    {
        var hasRoom = HasRoom(bytes, reserved);
        if (!hasRoom && !_channel.IsClosed && Interlocked.Exchange(ref _isAwaited, 1) == 0)
        {
            _ = CallBackAsync(bytes);
        }
        return hasRoom;
    }

    /// <summary>Waits for <see cref="HasRoom"/>. Other clients can take the room before the caller does.</summary>
    public Task WaitForRoomAsync(long bytes = 0) => HasRoom(bytes) ? Task.CompletedTask : WaitSlowlyAsync(bytes);

    /// <summary>Waits until at most so many bytes are unsent, which must exceed <see cref="OwnBytes"/>.</summary>
    public Task DrainAsync(long unsentMax) => WaitAsync(() => UnsentBytes <= unsentMax);

    /// <summary>Counts bytes of a message that is still being written, or releases them.</summary>
    public void Reserve(long bytes)
    {
        Interlocked.Add(ref _reserved, bytes);
        _budget.Return(-bytes); // Unlike a take, it wakes the clients that wait for released bytes.
    }

    /// <summary>
    /// Admits a message that cannot wait for room, such as an event. It may exceed the budget, because stalled clients
    /// get some time. At twice the budget, a client with a backlog is disconnected instead.
    /// </summary>
    /// <param name="copiedBytes">
    /// The memory that the message takes for this client alone. With 0, only the client's own backlog counts. The
    /// budget counts a shared message once for each client, so one long message would disconnect them all.
    /// </param>
    public bool Admit(long copiedBytes)
    {
        var unsent = UnsentBytes + copiedBytes;
        var held = copiedBytes == 0 ? unsent : _budget.Bytes;
        if (unsent > OwnBytes && (unsent > 2 * BacklogBytesMax || held / 2 > _budget.BytesMax))
        {
            _channel.Abort("this node has no memory for its unread answers and events");
        }
        return !_channel.IsClosed;
    }

    /// <summary>Queues a copy of a message. <see cref="Flush"/> must follow.</summary>
    public void Add(ReadOnlySpan<byte> message)
    {
        lock (_gate)
        {
            if (!_channel.IsClosed)
            {
                _blocks.Write(message);
                Count(message.Length);
            }
        }
    }

    /// <summary>Like <see cref="Add"/>, for a message that never changes. A long one is not copied.</summary>
    public void AddShared(ReadOnlyMemory<byte> message)
    {
        lock (_gate)
        {
            if (!_channel.IsClosed)
            {
                Count(message.Length);
                _blocks.Share(message, _budget.IsShort ? BlockQueue.BlockBytesMax : BlockQueue.SharedBlockBytesMax);
            }
        }
    }

    /// <summary>Begins to send the queued messages.</summary>
    public void Flush()
    {
        if (TryBeginSending())
        {
            _channel.Threads.Flush(_send, this, isLight: UnsentBytes <= ConnectionThreads.InlineBytesMax);
        }
    }

    /// <summary>Sends the bytes of <see cref="Writer"/> on this thread. Ends when the client takes them.</summary>
    public Task SendWrittenAsync()
    {
        Count(_blocks.Bytes);
        return SendAsync();
    }

    /// <summary>Sends the last messages. The channel must be closed.</summary>
    public async Task EndAsync()
    {
        lock (_gate)
        {
            if (!_isSending)
            {
                Count(_blocks.Bytes - _unsent); // After an exception, the writer can have bytes.
            }
        }
        if (TryBeginSending())
        {
            await SendAsync().ConfigureAwait(false);
        }
        for (var progress = NextProgress(); UnsentBytes > 0; progress = NextProgress())
        {
            await progress.ConfigureAwait(false);
        }
    }

    /// <summary>Discards all unsent messages. Returns false if it was called before.</summary>
    public bool TryAbort()
    {
        _isBroken = true;
        return Interlocked.Exchange(ref _isAborted, 1) == 0;
    }

    /// <summary>A connection inside this process has no socket whose reset would end the write.</summary>
    public void CancelWrite()
    {
        _isBroken = true;
        _output.CancelPendingFlush();
    }

    public void Execute() => _ = SendAsync();

    private void Count(long bytes)
    {
        Volatile.Write(ref _unsent, _unsent + bytes);
        _budget.Take(bytes);
    }

    private bool TryBeginSending()
    {
        lock (_gate)
        {
            return !_isSending && (_isSending = _unsent > 0);
        }
    }

    private async Task SendAsync()
    {
        StallTimer? stall = null;
        SlowClientRule? slow = null;
        var block = Next(sentBytes: 0);
        while (!block.Bytes.IsEmpty)
        {
            var bytes = block.Bytes.Length;
            try
            {
                var write = _isBroken ? default : WriteAsync(block);
                block = block with { Bytes = default }; // Otherwise it would keep a spilled message in memory.
                stall ??= write.IsCompleted ? null : _channel.Watch(NewRule(), "it does not read its answers in time");
                var maySpill = !write.IsCompleted && _budget.Spill is not null && UnsentBytes - SpilledBytes > OwnBytes;
                var result = maySpill
                    ? await SpillDuringAsync(write.AsTask(), bytes, slow ??= new(_budget, _channel.Time))
                        .ConfigureAwait(false)
                    : await write.ConfigureAwait(false);
                if (result is { IsCompleted: true } or { IsCanceled: true })
                {
                    _isBroken = true;
                }
                stall?.Rule.Moved(bytes);
                if (UnsentBytes - SpilledBytes - (bytes - _ownBlockBytes) <= OwnBytes)
                {
                    stall?.Rule.EndDelay();
                }
            }
            catch (Exception e) when (ClientChannel.IsDisconnect(e) || e is InvalidOperationException)
            {
                _isBroken = true;
            }
            if (_isBroken)
            {
                _channel.Close(null);
            }
            else if (UnsentBytes > bytes)
            {
                await ConnectionThreads.LeaveSharedThreadAsync();
            }
            block.Return();
            _budget.Return(bytes - _ownBlockBytes);
            _ownBlockBytes = 0;
            block = _spilled is { IsEmpty: false } ? await NextSpilledAsync(bytes).ConfigureAwait(false) : Next(bytes);
        }
        stall?.Dispose();
    }

    private ValueTask<FlushResult> WriteAsync(in Block block) =>
        SeparatesLastByte?.Invoke(block.Bytes) == true ? WriteTwiceAsync(block) : WriteOnceAsync(block);

    private async ValueTask<FlushResult> WriteTwiceAsync(Block block)
    {
        var first = await WriteOnceAsync(block with { Bytes = block.Bytes[..^1] }).ConfigureAwait(false);
        return first.IsCompleted || first.IsCanceled
            ? first
            : await WriteOnceAsync(block with { Bytes = block.Bytes[^1..] }).ConfigureAwait(false);
    }

    private ValueTask<FlushResult> WriteOnceAsync(in Block block)
    {
        if (!_channel.Threads.IsBuffered && block.Rented is not null)
        {
            return _output.WriteAsync(block.Bytes);
        }
        // Kestrel's own write would split the bytes into segments of 4 KiB, which cost more to send. A write from a
        // shared message would keep all of it in memory.
        block.Bytes.Span.CopyTo(_output.GetSpan(block.Bytes.Length));
        _output.Advance(block.Bytes.Length);
        return _output.FlushAsync();
    }

    private async Task<FlushResult> SpillDuringAsync(Task<FlushResult> write, int bytes, SlowClientRule rule)
    {
        if (await rule.MustSpillAsync(write).ConfigureAwait(false))
        {
            await SpillAsync(bytes).ConfigureAwait(false);
        }
        return await write.ConfigureAwait(false);
    }

    /// <summary>Spills the queued blocks. Later ones stay, so that a flood of events cannot stop the sends.</summary>
    private async Task SpillAsync(int writingBytes)
    {
        var own = Math.Min(writingBytes, BlockQueue.BlockBytesMax);
        _budget.Return(own - _ownBlockBytes);
        _ownBlockBytes = own;
        _spilled ??= new SpilledBlocks(_budget);
        for (var left = UnsentBytes - SpilledBytes; left > 0 && _spilled.TakesBlocks;)
        {
            Block block;
            lock (_gate)
            {
                block = _blocks.Take();
            }
            if (block.Bytes.IsEmpty)
            {
                return;
            }
            left -= block.Bytes.Length;
            await _spilled.AddAsync(block).ConfigureAwait(false);
        }
    }

    /// <summary>Counts a block that is sent, and takes the next one. That is empty at the end.</summary>
    private Block Next(long sentBytes)
    {
        lock (_gate)
        {
            CountSent(sentBytes);
            var next = _blocks.Take();
            _isSending = !next.Bytes.IsEmpty;
            return next;
        }
    }

    private async ValueTask<Block> NextSpilledAsync(long sentBytes)
    {
        if (_isBroken)
        {
            sentBytes += _spilled!.Bytes;
            _spilled.Dispose();
        }
        if (_spilled!.IsEmpty)
        {
            return Next(sentBytes);
        }
        lock (_gate)
        {
            CountSent(sentBytes);
        }
        try
        {
            var isCounted = _spilled.Bytes == 0;
            var block = await _spilled.TakeAsync().ConfigureAwait(false);
            _ownBlockBytes = isCounted ? 0 : block.Bytes.Length;
            return block;
        }
        catch (IOException e)
        {
            _channel.Abort($"its answers cannot be read from the disk: {e.Message}");
            return await NextSpilledAsync(sentBytes: 0).ConfigureAwait(false);
        }
    }

    private void CountSent(long bytes)
    {
        Volatile.Write(ref _unsent, _unsent - bytes);
        _progress?.SetResult();
        _progress = null;
    }

    private StallRule NewRule()
    {
        var isWanted = _budget.WatchDemand();
        return new StallRule(() => _budget.IsShort || SpilledBytes > 0 || HoldsTooMuch())
        {
            StalledMax = StalledMax,
            DelayingMax = ClientChannel.DelayingMax,
            IsAwaited = () => isWanted() && Held() > OwnBytes,
            IsAlone = () => _budget.Bytes - Held() <= _budget.BytesMax / OthersDivisor && !HoldsTooMuch(),
        };

        long Held() => UnsentBytes - SpilledBytes + Volatile.Read(ref _reserved) + HeldBytes();

        bool HoldsTooMuch() => UnsentBytes >= BacklogBytesMax || _channel.HoldsScarceInput();
    }

    private Task NextProgress()
    {
        lock (_gate)
        {
            return (_progress ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        }
    }

    private Task WaitSlowlyAsync(long bytes) => WaitAsync(() => HasRoom(bytes));

    private async Task WaitAsync(Func<bool> isReady)
    {
        for (var progress = NextProgress(); !isReady(); progress = NextProgress())
        {
            _channel.Ending.ThrowIfCancellationRequested();
            await ChangeAfter(progress).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>It follows any change, because a later caller can need less room than the first one.</summary>
    private async Task CallBackAsync(long bytes)
    {
        var progress = NextProgress();
        await (HasRoom(bytes) ? Task.CompletedTask : ChangeAfter(progress))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        Interlocked.Exchange(ref _isAwaited, 0);
        if (!_channel.Ending.IsCancellationRequested)
        {
            RoomAgain!();
        }
    }

    /// <summary>A budget signals only that it is no longer full, so a client with a backlog looks again.</summary>
    private Task ChangeAfter(Task progress) => UnsentBytes > OwnBytes
        ? progress.WaitAsync(StallRule.CheckInterval, _channel.Ending)
        : Task.WhenAny(progress, _budget.WaitAsync(_channel.Ending));
}
