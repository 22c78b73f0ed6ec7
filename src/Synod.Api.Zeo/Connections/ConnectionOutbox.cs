using System.Buffers;
using System.Threading.Channels;
using Microsoft.AspNetCore.Connections;

namespace Synod.Api.Zeo.Connections;

/// <summary>Writes the messages for one client in one order.</summary>
/// <param name="connection">The connection.</param>
/// <param name="all">The unsent bytes of all connections.</param>
/// <param name="close">Closes the connection.</param>
#pragma warning disable CA1001 // The semaphore needs no disposal, because nothing uses its wait handle.
internal sealed class ConnectionOutbox(ConnectionContext connection, ByteWindow all, Action<string> close)
#pragma warning restore CA1001
{
    /// <summary>A client that has not taken this many bytes of answers is disconnected.</summary>
    private const long UnsentBytesMax = 256L * 1024 * 1024;

    /// <summary>A blob is sent while there are fewer bytes than this in front of it.</summary>
    private const long UnsentBytesForBlobs = 4L * 1024 * 1024;

    /// <summary>The sender flushes after this many bytes.</summary>
    private const int FlushBytes = 1024 * 1024;

    private readonly Channel<byte[]> _queue = Channel.CreateUnbounded<byte[]>();
    private readonly ByteWindow _unsent = new(UnsentBytesForBlobs);
    private readonly SemaphoreSlim _writing = new(1);

    /// <summary>Sends a message after all earlier ones. Any thread may call it.</summary>
    public void Send(byte[] message)
    {
        Count(message);
        if (!_queue.Writer.TryWrite(message))
        {
            all.Remove(message.Length);
        }
    }

    /// <summary>
    /// Creates an answer and sends it on this thread. Nothing is written in between. So the answer knows every commit
    /// that the client has heard of, and every other commit is reported after it.
    /// </summary>
    /// <returns>False if there is no answer, or if other messages must be sent first.</returns>
    public bool TrySendNow(Func<byte[]?> answer)
    {
        if (!_writing.Wait(0))
        {
            return false;
        }
        byte[]? message = null;
        try
        {
            message = answer() is { } created && !_queue.Reader.TryPeek(out _) ? created : null;
        }
        finally
        {
            if (message is null)
            {
                _writing.Release();
            }
        }
        if (message is not null)
        {
            Count(message);
            _ = WriteAsync(message);
        }
        return message is not null;
    }

    /// <summary>Waits until the client has taken most of what was sent.</summary>
    public Task HasRoomAsync() => _unsent.WaitAsync(connection.ConnectionClosed);

    /// <summary>No more messages are accepted.</summary>
    public void Complete() => _queue.Writer.TryComplete();

    /// <summary>Sends all messages up to <see cref="Complete"/>.</summary>
    public async Task RunAsync()
    {
        while (await _queue.Reader.WaitToReadAsync().ConfigureAwait(false))
        {
            await _writing.WaitAsync().ConfigureAwait(false);
            await WriteAsync([]).ConfigureAwait(false);
        }
        await _writing.WaitAsync().ConfigureAwait(false);
    }

    private void Count(byte[] message)
    {
        all.Add(message.Length);
        if (_unsent.Add(message.Length) > UnsentBytesMax || (all.IsFull && _unsent.IsFull))
        {
            close("the client does not read its answers");
        }
    }

    /// <summary>Writes a message and some waiting ones, and then lets the next writer continue.</summary>
    private async Task WriteAsync(byte[] first)
    {
        var (output, bytes) = (connection.Transport.Output, first.Length);
        try
        {
            if (first.Length > 0)
            {
                output.Write(first);
            }
            while (bytes < FlushBytes && _queue.Reader.TryRead(out var message))
            {
                bytes += message.Length;
                output.Write(message);
            }
            await output.FlushAsync().ConfigureAwait(false);
        }
        catch (Exception e) when (e is IOException or OperationCanceledException or InvalidOperationException)
        {
            close("the client takes no more answers");
        }
        finally
        {
            _unsent.Remove(bytes);
            all.Remove(bytes);
            _writing.Release();
        }
    }
}
