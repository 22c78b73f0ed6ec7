using System.IO.Pipelines;
using System.Threading.Channels;
using Synod.Api.Etcd.Direct;
using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Streaming;
using Synod.KeyValue;

namespace Synod.Api.Etcd.Watching;

/// <summary>
/// The queue of responses to one watch stream. The apply actor adds events and never waits; one task of the stream
/// writes them. Events are added only if there is room. Responses to the client's requests are always added; they are
/// bounded because no further request is read until there is room. A short response skips an empty queue if the
/// connection can take it at once.
/// </summary>
internal sealed class WatchOutbox(int bytesMax, AnswerBudget budget, Action roomAgain)
{
    /// <summary>Added to the length of each message, so that the number of small messages is bounded, too.</summary>
    private const int MessageOverheadBytes = 256;

    /// <summary>One stream may use the free budget of all streams, divided by this number.</summary>
    private const int FreePartDivisor = 4;

    /// <summary>The number of bytes that are written between two flushes.</summary>
    private const int BytesPerFlush = 256 * 1024;

    /// <summary>The most memory of a frame that the stream keeps for its next events.</summary>
    private const int SpareBytesMax = 1024;

    private readonly Channel<Message> _messages =
        Channel.CreateUnbounded<Message>(new UnboundedChannelOptions { SingleReader = true });

    /// <summary>Without it, a frame that skips the queue could land between the pieces of a queued one.</summary>
    private readonly Lock _posting = new();
    private (DirectBodyWriter Body, Action<long> CountSent)? _direct;
    private PooledBuffer? _spare;

    // Completed and replaced when the writer makes room in a full queue.
    private TaskCompletionSource _room = NewRoom();
    private long _waiting;
    private int _isStarving;
    private volatile bool _isStreaming;

    /// <summary>The source of streamed frames.</summary>
    public INode? Node { get; init; }

    /// <summary>Whether a streamed frame is being sent.</summary>
    public bool IsStreaming => _isStreaming;

    /// <summary>The waiting bytes.</summary>
    public long WaitingBytes => Interlocked.Read(ref _waiting);

    /// <summary>
    /// Whether more events may be added. The caller already holds <paramref name="besides"/> bytes that are not queued
    /// yet. When the shared budget runs low, each stream may use only a part of the rest, so that slow clients leave
    /// room for the others.
    /// </summary>
    public bool HasRoom(long besides)
    {
        var waiting = WaitingBytes + besides;
        return waiting < bytesMax && (waiting == 0 || waiting < budget.FreeBytes / FreePartDivisor);
    }

    /// <summary>
    /// Requests a call of <c>roomAgain</c> once there is room. The caller must check <see cref="HasRoom"/> again
    /// afterwards, because the writer may have made room just before; otherwise the call would never come.
    /// </summary>
    public void MarkStarving() => Interlocked.Exchange(ref _isStarving, 1);

    /// <summary>
    /// Returns an empty frame. The pool lacks an array for each of many watchers, and new ones would start a garbage
    /// collection in the middle of an event.
    /// </summary>
    public PooledBuffer NewFrame() => Interlocked.Exchange(ref _spare, null) ?? new PooledBuffer(budget);

    /// <summary>Adds a complete frame. The outbox owns it from then on.</summary>
    public void Post(PooledBuffer frame, GrpcWatcher? of = null)
    {
        var bytes = frame.TotalLength + MessageOverheadBytes;
        lock (_posting)
        {
            if (_direct is var (body, countSent) && WaitingBytes == 0 && frame.Streamed is null
                && body.TrySend(frame.Written))
            {
                countSent(frame.Length - GrpcFrame.PrefixBytes);
                KeepOrReturn(frame);
                EndStarving(); // The frame itself can have taken the room of its watcher.
                return;
            }
            Interlocked.Add(ref _waiting, bytes);
        }
        of?.Count(bytes);
        budget.Take(BytesIn(frame));
        if (!_messages.Writer.TryWrite(new Message(frame, of)))
        {
            GiveBack(frame); // The stream ended.
        }
    }

    /// <summary>
    /// Waits until there is room. The stream calls it before it reads the next request, which may need a response.
    /// </summary>
    public async ValueTask RoomAsync(CancellationToken aborted)
    {
        while (WaitingBytes >= bytesMax)
        {
            var room = Volatile.Read(ref _room);
            if (WaitingBytes >= bytesMax)
            {
                await room.Task.WaitAsync(aborted).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Accepts no more frames. The writer ends after the last one.</summary>
    public void Complete()
    {
        lock (_posting)
        {
            _direct = null;
        }
        _messages.Writer.TryComplete();
    }

    /// <summary>Writes frames until the outbox is completed and empty, or until the client disconnects.</summary>
    /// <param name="output">The response body.</param>
    /// <param name="countSent">Counts a message with its bytes.</param>
    /// <param name="abort">Aborts the call of a client that reads too slowly.</param>
    /// <param name="aborted">Cancelled when the client disconnects.</param>
    public async Task WriteAllAsync(PipeWriter output, Action<long> countSent, Action abort, CancellationToken aborted)
    {
        lock (_posting)
        {
            _direct = output is DirectBodyWriter direct ? (direct, countSent) : null;
        }
        try
        {
            while (await _messages.Reader.WaitToReadAsync(aborted).ConfigureAwait(false))
            {
                List<Message> flushed = [];
                bool isCompleted;
                try
                {
                    var large = WriteQueued(output, countSent, flushed);
                    var whole = large is { Streamed: null } ? large.WrittenMemory : default;
                    var flushing = FlushAsync(output, whole, aborted);
                    isCompleted = flushing.IsCompletedSuccessfully
                        ? flushing.Result
                        : await budget.WaitForClientAsync(flushing.AsTask(), abort).ConfigureAwait(false);
                    isCompleted = isCompleted || (large is { Streamed: not null }
                        && !await StreamAsync(output, large, abort, aborted).ConfigureAwait(false));
                }
                finally
                {
                    Release(flushed); // Also after a disconnect, because other streams wait for this room.
                }
                if (isCompleted)
                {
                    break;
                }
            }
        }
        finally
        {
            Complete();
            while (_messages.Reader.TryRead(out var left))
            {
                GiveBack(left.Frame);
            }
        }
    }

    /// <summary>
    /// Flushes the output, then sends a large frame in pieces, because Kestrel buffers a copy of each write.
    /// </summary>
    private static async ValueTask<bool> FlushAsync(
        PipeWriter output, ReadOnlyMemory<byte> large, CancellationToken aborted)
    {
        while (true)
        {
            var flush = await output.FlushAsync(aborted).ConfigureAwait(false);
            if (flush.IsCompleted || large.IsEmpty)
            {
                return flush.IsCompleted;
            }
            var piece = large[..Math.Min(large.Length, BytesPerFlush)];
            large = large[piece.Length..];
            output.Append(piece.Span);
        }
    }

    private async Task<bool> StreamAsync(PipeWriter output, PooledBuffer frame, Action abort, CancellationToken aborted)
    {
        _isStreaming = true;
        var isSent = await new AnswerStream(Node!, WriteAsync, abort).SendAsync(frame).ConfigureAwait(false);
        _isStreaming = false;
        return isSent;

        async Task<bool> WriteAsync(ReadOnlyMemory<byte> piece)
        {
            output.Append(piece.Span);
            return !(await output.FlushAsync(aborted).ConfigureAwait(false)).IsCompleted;
        }
    }

    /// <summary>
    /// The bytes that the outbox takes from the budget for a waiting frame. A large buffer has already taken its own
    /// bytes.
    /// </summary>
    private static long BytesIn(PooledBuffer frame) => frame.IsCounted ? 0 : frame.Length + MessageOverheadBytes;

    private void KeepOrReturn(PooledBuffer frame)
    {
        frame.Clear();
        if (frame.Budget is null || frame.IsCounted || frame.UncountedBytes > SpareBytesMax
            || Interlocked.CompareExchange(ref _spare, frame, null) is not null)
        {
            frame.Return();
        }
    }

    private void GiveBack(PooledBuffer frame)
    {
        budget.Return(BytesIn(frame));
        frame.Return();
    }

    /// <returns>A large or streamed frame that is not written yet, or null.</returns>
    private PooledBuffer? WriteQueued(PipeWriter output, Action<long> countSent, List<Message> flushed)
    {
        var written = 0;
        while (written < BytesPerFlush && _messages.Reader.TryRead(out var message))
        {
            flushed.Add(message); // Before the write, which throws if the client has cancelled the call.
            countSent(message.Frame.TotalLength - GrpcFrame.PrefixBytes);
            if (message.Frame is { Length: > BytesPerFlush } or { Streamed: not null })
            {
                return message.Frame;
            }
            output.Append(message.Frame.Written);
            written += message.Frame.Length + MessageOverheadBytes;
        }
        return null;
    }

    private void Release(List<Message> flushed)
    {
        var written = 0L;
        foreach (var message in flushed)
        {
            written += message.Frame.TotalLength + MessageOverheadBytes;
            message.Of?.Count(-(message.Frame.TotalLength + MessageOverheadBytes));
            GiveBack(message.Frame);
        }
        var left = Interlocked.Add(ref _waiting, -written);
        if (left + written >= bytesMax)
        {
            Interlocked.Exchange(ref _room, NewRoom()).TrySetResult();
        }
        if (left < bytesMax)
        {
            EndStarving();
        }
    }

    private void EndStarving()
    {
        if (Interlocked.Exchange(ref _isStarving, 0) == 1)
        {
            roomAgain();
        }
    }

    private static TaskCompletionSource NewRoom() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private readonly record struct Message(PooledBuffer Frame, GrpcWatcher? Of);
}
