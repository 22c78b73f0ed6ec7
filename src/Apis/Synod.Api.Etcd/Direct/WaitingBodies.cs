using Synod.Protocol.Etcd.Http2;

namespace Synod.Api.Etcd.Direct;

/// <summary>
/// The direct bodies of a connection that have bytes and a stream window. They share one turn. Otherwise each answer
/// and each lease renewal would wait for a frame of every busy watch.
/// </summary>
internal sealed class WaitingBodies(ClientOutput output) : IFrameSource
{
    private readonly LinkedList<DirectBody> _bodies = [];
    private bool _isQueued;

    /// <summary>Adds a body, unless it waits already.</summary>
    public void Add(LinkedListNode<DirectBody> place)
    {
        if (place.List is null)
        {
            _bodies.AddLast(place);
        }
        if (!_isQueued)
        {
            _isQueued = true;
            output.Enqueue(this);
        }
    }

    /// <inheritdoc/>
    public bool TryDiscard() => !(_isQueued = _bodies.Count > 0);

    /// <inheritdoc/>
    public Progress SendNext(ClientOutput output)
    {
        if (output.Window == 0)
        {
            return Progress.Blocked;
        }
        var end = output.Bytes.Length + FrameReader.FrameBytesMax;
        while (_bodies.First is { } next && output.Window > 0 && output.Bytes.Length < end)
        {
            _bodies.RemoveFirst();
            next.Value.SendFrame();
        }
        return TryDiscard() ? Progress.Done : Progress.Partial;
    }
}
