using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using Synod.Api.Zeo.Protocol;

namespace Synod.Api.Zeo.Connections;

/// <summary>Reads the messages of one client. It consumes bytes as they arrive, so the pipe stays small.</summary>
internal sealed class ConnectionInput(PipeReader pipe)
{
    private readonly byte[] _header = new byte[ZeoMessage.LengthBytes];
    private ReadOnlySequence<byte> _rest;
    private bool _mustAdvance;
    private bool _hasEnded;
    private long _receivedBytes;
    private long _completedMessages;
    private long _lastHeard = Environment.TickCount64;
    private volatile MessageBudget? _heldBudget;

    public long ReceivedBytes => Volatile.Read(ref _receivedBytes);

    /// <summary>Whether other clients wait for the memory of this client's incomplete message.</summary>
    public bool DelaysOthers => _heldBudget is { HasWaiters: true };

    public long CompletedMessages => Volatile.Read(ref _completedMessages);

    public TimeSpan Silence => TimeSpan.FromMilliseconds(Environment.TickCount64 - Volatile.Read(ref _lastHeard));

    public void ResetSilence() => Volatile.Write(ref _lastHeard, Environment.TickCount64);

    /// <summary>Returns the length of the next message, or null at the end of the input.</summary>
    public async ValueTask<uint?> ReadLengthAsync() => await TryReadAsync(_header.Length, _header).ConfigureAwait(false)
        ? BinaryPrimitives.ReadUInt32BigEndian(_header)
        : null;

    /// <summary>Returns a message that the caller has reserved in the budget, or null at the end of input.</summary>
    public async ValueTask<byte[]?> ReadMessageAsync(int length, MessageBudget? budget)
    {
        var message = new byte[length];
        _heldBudget = budget;
        var isComplete = await TryReadAsync(length, message).ConfigureAwait(false);
        _heldBudget = null;
        Interlocked.Increment(ref _completedMessages);
        return isComplete ? message : null;
    }

    public ValueTask<bool> TrySkipAsync(uint length) => TryReadAsync(length, null);

    private async ValueTask<bool> TryReadAsync(long length, byte[]? target)
    {
        for (var done = 0L; ;)
        {
            var part = _rest.Slice(0, Math.Min(length - done, _rest.Length));
            if (target is not null)
            {
                part.CopyTo(target.AsSpan((int)done));
            }
            _rest = _rest.Slice(part.End);
            done += part.Length;
            if (done == length || _hasEnded)
            {
                return done == length;
            }
            if (_mustAdvance)
            {
                pipe.AdvanceTo(_rest.End);
            }
            var read = await pipe.ReadAsync().ConfigureAwait(false);
            (_rest, _mustAdvance, _hasEnded) = (read.Buffer, true, read.IsCompleted || read.IsCanceled);
            Interlocked.Add(ref _receivedBytes, _rest.Length);
            ResetSilence();
        }
    }
}
