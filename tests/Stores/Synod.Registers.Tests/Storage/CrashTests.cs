using Synod.Storage.Recovery;

namespace Synod.Registers.Tests.Storage;

/// <summary>
/// Crashes while registers change and checkpoints are written. After each one the storage must have the states of a
/// record that is not older than the last one reported as durable.
/// </summary>
public class CrashTests
{
    private const int Steps = 450;

    [Checklist("42")]
    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(1)]
    [InlineData(2)]
    public void After_a_crash_at_any_write_every_durable_state_is_there(int seed)
    {
        var (crashes, during, checkpoints, removed) = (0, 0, 0L, 0L);
        for (var ended = false; !ended; crashes++)
        {
            var world = new StorageWorld(seed);
            ended = !RunUntil(world, crashes);
            during += world.IsTakingCheckpoint ? 1 : 0;
            world.Crash();
            world.Open();
            // The second life continues what the first one left, and ends at another write.
            RunUntil(world, crashes * 7 % 200);
            world.Crash();
            world.Open();
            (checkpoints, removed) = (checkpoints + world.CheckpointsTaken, removed + world.SegmentsRemoved);
        }
        Assert.True(
            crashes > 150 && during > 50 && checkpoints > 300 && removed > 300,
            $"{crashes} crashes, {during} during a checkpoint, {checkpoints} checkpoints, {removed} segments removed");
    }

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(11)]
    [InlineData(12)]
    public void Registers_survive_many_crashes(int seed)
    {
        var random = new Random(seed);
        var world = new StorageWorld(seed);
        for (var life = 0; life < 100; life++)
        {
            RunUntil(world, random.Next(1, 250));
            world.Crash();
            world.Open();
        }
        Assert.True(
            world.CheckpointsTaken > 25 && world.SegmentsRemoved > 25,
            $"{world.CheckpointsTaken} checkpoints, {world.SegmentsRemoved} segments removed");
    }

    [Fact]
    public void A_disk_that_renames_a_checkpoint_before_it_is_synced_is_caught()
    {
        var world = new StorageWorld(5);
        world.Medium.RenamesBeforeSync = true;
        RunUntil(world, 2000);
        Assert.True(world.Storage.CheckpointsTaken >= 2);
        world.Medium.LosePower();
        var refusal = Assert.Throws<JournalRefusedException>(world.Open);
        Assert.Contains("no undamaged checkpoint reaches so far", refusal.Message, StringComparison.Ordinal);
    }

    /// <returns>Whether there were so many requests.</returns>
    private static bool RunUntil(StorageWorld world, int requests)
    {
        for (var step = 0; step < Steps; step++)
        {
            if (world.Requests >= requests)
            {
                return true;
            }
            world.Step();
        }
        return false;
    }
}
