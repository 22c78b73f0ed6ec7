using Synod.KeyValue.Reads;
using Synod.KeyValue.Watches;
using static Synod.Engine.Tests.Values.FiledNode;

namespace Synod.Engine.Tests.Values;

/// <summary>Collects the values that a watch of the first key gets.</summary>
internal sealed class ValueWatcher(WatchStream stream, long from)
    : Watcher(stream, WatchRange.Single(Key(0)), from, wantsProgress: false)
{
    public List<byte[]> Values { get; } = [];

    public int Sent { get; private set; }

    public WatchEnding? Ended { get; private set; }

    public override bool HasRoom => true;

    public override void Created(long revision) => Assert.Null(Ended);

    public override void Take(in EventView e)
    {
        Assert.Null(Ended);
        Values.Add((e.TryGetPrevious(out var previous) ? previous : e.KeyValue).Value.ToArray());
    }

    public override void Send(long revision) => Sent++;

    public override void Progress(long revision) => Sent++;

    public override void End(WatchEnding ending, long compactedRevision)
    {
        Assert.Null(Ended);
        Ended = ending;
    }
}
