using Synod.Api.Etcd.Hosting;
using Synod.Protocol.Etcd.Http2;

namespace Synod.Api.Etcd.Direct;

/// <summary>The result of <see cref="IFrameSource.SendNext"/>.</summary>
internal enum Progress
{
    /// <summary>Nothing was sent, because a flow-control window is empty.</summary>
    Blocked,

    /// <summary>A part was sent.</summary>
    Partial,

    /// <summary>Nothing is left to send.</summary>
    Done,
}

/// <summary>Frames that wait for their turn on a connection.</summary>
internal interface IFrameSource
{
    /// <summary>Writes the next frames: about as many bytes as the longest frame has.</summary>
    Progress SendNext(ClientOutput output);

    /// <summary>Frees the frames and returns true if their stream is reset.</summary>
    bool TryDiscard() => false;
}

/// <summary>
/// The frames for the client. Kestrel and the direct calls share the connection's flow-control window. They take turns
/// of about 16 KiB, so that a large answer does not stop the others.
/// </summary>
internal sealed class ClientOutput
{
    /// <summary>Sources wait while this many bytes are not sent yet.</summary>
    public const int FullBytes = 64 * 1024;

    private readonly Queue<IFrameSource> _sources = new();

    /// <summary>The bytes to send. Frames outside flow control can be appended at any time.</summary>
    public PooledBuffer Bytes { get; } = new();

    /// <summary>The one source for the data of all watches.</summary>
    public WaitingBodies Bodies => field ??= new(this);

    /// <summary>The bytes of DATA frames that the client still accepts on the connection.</summary>
    public long Window { get; private set; } = PeerSettings.WindowBytesInitial;

    /// <summary>The settings of the client, as far as it has their acknowledgement.</summary>
    public PeerSettings Settings { get; set; } = new();

    /// <summary>Whether frames wait for their turn or for a window.</summary>
    public bool HasSources => _sources.Count > 0;

    /// <summary>Adds a source until it is done.</summary>
    public void Enqueue(IFrameSource source) => _sources.Enqueue(source);

    /// <exception cref="Http2ProtocolException">The window would be larger than HTTP/2 allows.</exception>
    public void Grant(int bytes)
    {
        Window += bytes;
        if (Window > int.MaxValue)
        {
            throw new Http2ProtocolException("a connection window above 2^31 - 1", Http2Error.FlowControl);
        }
    }

    /// <summary>Writes a DATA frame that fits into <see cref="Window"/>.</summary>
    public void Data(int stream, ReadOnlySpan<byte> data, int flags)
    {
        Window -= data.Length;
        Bytes.Frame(FrameType.Data, flags, stream, data);
    }

    /// <summary>Removes the sources of reset streams. They must not keep memory while the client does not read.</summary>
    public void DiscardCancelled()
    {
        for (var left = _sources.Count; left > 0; left--)
        {
            var source = _sources.Dequeue();
            if (!source.TryDiscard())
            {
                _sources.Enqueue(source);
            }
        }
    }

    /// <summary>Lets the sources write until all are done or blocked, or until the buffer is full.</summary>
    public void Fill()
    {
        DiscardCancelled();
        var blockedInARow = 0;
        while (blockedInARow < _sources.Count && Bytes.Length < FullBytes)
        {
            var source = _sources.Dequeue();
            var progress = source.SendNext(this);
            blockedInARow = progress == Progress.Blocked ? blockedInARow + 1 : 0;
            if (progress != Progress.Done)
            {
                _sources.Enqueue(source);
            }
        }
    }
}
