namespace Synod.Registers.Tests.Storage;

/// <summary>The running registers make a damaged journal segment unnecessary.</summary>
public class JournalRepairTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void After_a_repair_every_durable_state_survives_a_crash(bool isBusy)
    {
        for (var seed = 1; seed <= 30; seed++)
        {
            var world = new StorageWorld(seed, TimeSpan.FromMilliseconds(20));
            for (var step = 0; step < seed * 10; step++)
            {
                world.Step();
            }
            world.Settle();
            var segments = world.Medium.Names.Where(name => name.StartsWith("journal-0", StringComparison.Ordinal)
                && world.Medium.Snapshot(name)[0] != 0).ToList();
            var damaged = segments[seed % segments.Count];
            world.Medium.Rot(damaged, 20, 1);
            for (var round = 0; world.Medium.Names.Contains(damaged); round++)
            {
                Assert.True(round < 1000, $"seed {seed}: {damaged} is not replaced");
                (isBusy ? world.Step : (Action)world.Settle)();
            }
            world.Crash();
            world.Open();
        }
    }

    [Fact]
    public void A_journal_without_any_record_is_repaired()
    {
        var world = new StorageWorld(1, TimeSpan.FromMilliseconds(20));
        world.Settle();
        var damaged = world.Medium.Names.First(name => name.StartsWith("journal-0", StringComparison.Ordinal));
        world.Medium.Rot(damaged, 20, 1);
        for (var round = 0; world.Medium.Names.Contains(damaged); round++)
        {
            Assert.True(round < 1000, $"{damaged} is not replaced");
            world.Settle();
        }
        world.Crash();
        world.Open();
    }
}
