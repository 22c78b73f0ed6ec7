using Synod.Simulation.Disk;
using Synod.Storage.Disks;
using Synod.Storage.Format;
using Synod.Storage.Recovery;

namespace Synod.Storage.Tests;

public class MarkTests
{
    /// <summary>
    /// A killed process leaves the newest copy of the mark in the cache of the kernel. The next process must not write the
    /// other copy before the first is durable, because a power failure could then damage both.
    /// </summary>
    [Fact]
    public void The_mark_survives_a_killed_process_and_then_a_power_failure()
    {
        var medium = World.NewMedium();
        var first = World.Opened(medium);
        first.Post();
        first.Settle();
        first.Post();
        WriteMark(first);
        medium.Torn = TornWrite.Everything;
        medium.KillProcess();

        var second = new World(medium);
        var isWritten = Watch(second);
        var opening = new JournalOpening(second.Disk, second.Options, second.Host);
        while (!isWritten() && !opening.Step())
        {
            if (!isWritten())
            {
                second.Disk.CompleteOne();
            }
        }
        if (!isWritten())
        {
            second.Adopt(opening);
            second.Post();
            WriteMark(second);
        }
        (medium.Torn, medium.TornAtSector) = (TornWrite.OneGarbage, 0);
        medium.LosePower();

        World.Opened(medium).AssertRecovered(atLeast: 1, atMost: 3);
    }

    /// <summary>
    /// A disk blocks the journal's thread until a write is synced. The mark is not urgent and would delay the next
    /// write.
    /// </summary>
    [Fact]
    public void A_slow_disk_writes_no_mark_between_writes_that_follow_each_other()
    {
        var world = World.Opened(World.NewMedium());
        world.Settle();
        var marks = 0;
        world.Disk.OnSubmit = request =>
        {
            world.Now += TimeSpan.FromMilliseconds(20);
            marks += request.Name == SegmentName.MarkFile ? 1 : 0;
        };
        for (var i = 0; i < 5; i++)
        {
            world.Post();
            while (world.Turn() <= world.Now || world.Persisted < world.LastNumber)
            {
                world.Disk.CompleteOne();
            }
        }
        Assert.Equal(0, marks);
        world.Now += TimeSpan.FromMilliseconds(20);
        world.Turn();
        Assert.Equal(1, marks);
    }

    /// <summary>Runs the journal until the mark is being written.</summary>
    private static void WriteMark(World world)
    {
        var isWritten = Watch(world);
        for (var i = 0; !isWritten(); i++)
        {
            Assert.True(i < 100, "the journal writes no mark");
            world.Turn();
            if (!isWritten())
            {
                world.Disk.CompleteOne();
                world.Now += TimeSpan.FromMilliseconds(20);
            }
        }
    }

    private static Func<bool> Watch(World world)
    {
        var isWritten = false;
        world.Disk.CompletesByHand = true;
        world.Disk.OnSubmit = request => isWritten |= request.Name == SegmentName.MarkFile && request.Bytes.Length > 0
            && request.Operation == DiskOperation.WriteAndSync;
        return () => isWritten;
    }
}
