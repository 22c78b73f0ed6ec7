using System.Runtime.InteropServices;
using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Protocol;
using Synod.Api.Etcd.Watching;
using Synod.KeyValue.Versions;

namespace Synod.Api.Etcd.Streaming;

/// <summary>Consecutive keys or events of an answer that stay in the store until the client reads them.</summary>
/// <param name="offset">The place in the answer's buffer where their bytes belong.</param>
/// <param name="first">The number of the first item.</param>
internal abstract class StreamedPart(int offset, long first)
{
    private long _next = first;
    private int _bytesOfNext;
    private uint _valueSum;

    public int Offset => offset;

    /// <summary>The number after the last item.</summary>
    public long End { get; set; } = first;

    public bool IsRead => _next == End;

    /// <summary>Copies the next bytes, and returns their number. Only the apply actor may call it.</summary>
    public int Read(VersionHold hold, Span<byte> into)
    {
        var window = new ProtobufWindow(into, _bytesOfNext, _valueSum);
        for (; _next < End; _next++, _bytesOfNext = 0)
        {
            var before = window.Length;
            Write(ref window, hold, _next);
            if (window.IsCut)
            {
                _bytesOfNext += window.Length - before;
                _valueSum = window.ValueSum;
                break;
            }
        }
        return window.Length;
    }

    protected abstract void Write(ref ProtobufWindow into, VersionHold hold, long item);
}

/// <summary>Keys. Each item is a place in a list of version numbers.</summary>
internal sealed class StreamedKeys(int offset, PooledBuffer versions, int field, bool withoutValues)
    : StreamedPart(offset, versions.Length / sizeof(uint))
{
    protected override void Write(ref ProtobufWindow into, VersionHold hold, long item) => KeyValueCodec.Write(
        ref into, field, hold.KeyOf(MemoryMarshal.Cast<byte, uint>(versions.Written)[(int)item], withoutValues));
}

/// <summary>Events. Each item is a position in the history; those that the watcher does not want are skipped.</summary>
internal sealed class StreamedEvents(int offset, long first, GrpcWatcher watcher) : StreamedPart(offset, first)
{
    protected override void Write(ref ProtobufWindow into, VersionHold hold, long item)
    {
        var e = hold.EventAt(item);
        if (watcher.Range.Contains(e.KeyValue.Key) && watcher.Options.Wants(e))
        {
            WatchAnswers.Event(ref into, e, watcher.Options.WantsPrevious);
        }
    }
}
