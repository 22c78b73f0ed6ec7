using Synod.Engine.Lifecycle;

namespace Synod.Simulation.WholeNodes.Life;

/// <summary>Judges that the memory and the disk of each ready member stay within a bound of the live data.</summary>
internal sealed class SizeJudge(ClusterLife life, LongValues values)
{
    /// <summary>Six passes of the object store.</summary>
    public static readonly TimeSpan FreedWithin = TimeSpan.FromMinutes(2);

    /// <summary>The registers of the other clients, and those that live for long.</summary>
    private const int LiveRegistersMax = 96;

    /// <summary>The short objects of the other clients.</summary>
    private const int OtherChunkBytes = 64 << 10;

    /// <summary>A journal has a spare segment, and keeps the records since its last two snapshots.</summary>
    private const int SegmentsMax = 6;

    /// <summary>Files of values can be half unused. A journal can have three checkpoints.</summary>
    private const int CopiesOnDiskMax = 4;

    public async Task RunAsync()
    {
        for (; ; await life.World.Routines.DelayAsync(5000))
        {
            life.Members.FindAll(static member => member.IsReady).ForEach(Judge);
        }
    }

    private void Judge(NodeMachine machine)
    {
        var (node, options) = (machine.Process!.Life, life.World.Options);
        var chunks = values.ObjectBytesWithin(FreedWithin) + OtherChunkBytes;
        Require("chunks", machine.Disk.Chunks?.Bytes ?? 0, chunks);
        Require(
            "registers", machine.Process.Find(StoreName.Registers)!.Registers!.Count,
            LiveRegistersMax + (long)(TimeSpan.FromMinutes(1) / TimeJudge.LimiterEvery));
        Require("bytes of keys", node.Keys.Service.Figures.BytesUsed, options.QuotaBytes * 3 / 2);
        Require(
            "bytes on its disk", machine.Disk.UsedBytes,
            (node.Stores.Entries.Length * SegmentsMax * options.Journal.SegmentBytes)
            + (CopiesOnDiskMax * values.LiveBytes) + chunks);
        foreach (var (part, purpose, _, _, _, _, share) in node.Context.Limits.Ledger.Entries)
        {
            Require($"bytes of memory for {part}.{purpose}", share.Used?.Invoke() ?? 0, share.BytesMax);
        }

        void Require(string what, long count, long countMax)
        {
            if (count > countMax)
            {
                life.World.Verdicts.Add("size", $"{machine} has {count} {what}, and needs at most {countMax}");
            }
        }
    }
}
