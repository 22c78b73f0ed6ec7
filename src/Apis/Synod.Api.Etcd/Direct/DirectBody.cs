using Synod.Protocol.Etcd.Http2;

namespace Synod.Api.Etcd.Direct;

/// <summary>
/// The DATA frames of a response whose headers and trailers come from Kestrel. It owns the send window of the stream,
/// so Kestrel must send no data on it.
/// </summary>
/// <param name="stream">The stream.</param>
/// <param name="output">The frames for the client.</param>
internal sealed class DirectBody(int stream, ClientOutput output)
{
    private ReadOnlyMemory<byte> _unsent;
    private TaskCompletionSource<bool>? _sent;
    private LinkedListNode<DirectBody>? _place;
    private bool _hasHeaders;
    private bool _hasEnded;

    /// <summary>The client's window updates for the stream, minus the bytes that were sent.</summary>
    public long Granted { get; private set; }

    private long StreamWindow => _hasHeaders ? output.Settings.StreamWindowBytes + Granted : 0;

    private int FrameBytesMax => (int)Math.Clamp(Math.Min(StreamWindow, output.Window), 0, FrameReader.FrameBytesMax);

    /// <summary>Notes that the headers are sent. No data may precede them.</summary>
    public void Begin()
    {
        _hasHeaders = true;
        Resume();
    }

    public void Grant(long bytes)
    {
        Granted += bytes;
        Resume();
    }

    /// <summary>Asks for a turn if bytes wait, and the stream has a window.</summary>
    public void Resume()
    {
        if (!_unsent.IsEmpty && StreamWindow > 0)
        {
            output.Bodies.Add(_place ??= new(this));
        }
    }

    /// <summary>Writes all bytes at once, or none. It never overtakes frames that wait for their turn.</summary>
    public bool TryWrite(ReadOnlySpan<byte> bytes)
    {
        if (_hasEnded || !_unsent.IsEmpty || output.HasSources || output.Bytes.Length >= ClientOutput.FullBytes
            || bytes.Length > FrameBytesMax)
        {
            return false;
        }
        Write(bytes);
        return true;
    }

    /// <summary>Adds bytes after all earlier ones were sent. The result is false if the stream ends first.</summary>
    public Task<bool> Add(ReadOnlyMemory<byte> bytes)
    {
        if (_hasEnded || bytes.IsEmpty)
        {
            return Task.FromResult(!_hasEnded);
        }
        (_unsent, _sent) = (bytes, new(TaskCreationOptions.RunContinuationsAsynchronously));
        Resume();
        return _sent.Task;
    }

    /// <summary>Discards the waiting bytes and all later ones.</summary>
    public void End()
    {
        (_hasEnded, _unsent) = (true, default);
        _place?.List?.Remove(_place);
        _sent?.TrySetResult(false);
    }

    /// <summary>Uses a turn, and asks for the next one.</summary>
    /// <remarks>A stream without a window leaves the queue. Otherwise stalled watches would slow every send.</remarks>
    public void SendFrame()
    {
        var count = Math.Min(_unsent.Length, FrameBytesMax);
        if (count > 0)
        {
            Write(_unsent.Span[..count]);
            _unsent = _unsent[count..];
        }
        if (_unsent.IsEmpty)
        {
            _sent!.TrySetResult(true);
        }
        Resume();
    }

    private void Write(ReadOnlySpan<byte> bytes)
    {
        output.Data(stream, bytes, 0);
        Granted -= bytes.Length;
    }
}
