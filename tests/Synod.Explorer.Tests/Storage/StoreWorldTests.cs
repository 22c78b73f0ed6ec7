using Synod.Storage.Disks;

namespace Synod.Explorer.Tests.Storage;

/// <summary>P5: a store of a small state, with all combinations of failed writes and crashes.</summary>
public class StoreWorldTests
{
    private static readonly Property<StoreWorld> NothingIsLost =
        Property.Always<StoreWorld>("a saved state is found after a restart", world => !world.HasLost);

    private static readonly Property<StoreWorld> SomethingIsFound =
        Property.Sometimes<StoreWorld>("a restart finds a state", world => world.HasFound);

    /// <summary>
    /// This test found a bug: a deletion that failed during the next save left a gap after a further one.
    /// </summary>
    [Checklist("P5")]
    [Fact]
    public void No_failed_save_and_no_crash_loses_a_saved_state()
    {
        var result = Explore(disk => new RealStore(disk));
        Assert.True(result.IsClean, result.ToString());
        Assert.Equal((869, 11), (result.UniqueStates, result.Depth));
    }

    [Checklist("P5")]
    [Fact]
    public void A_store_that_switches_files_too_early_overwrites_the_only_intact_copy()
    {
        var expected = """
                 store   disk
              1. *       |       saves 1
              2. |       *       WriteAndSync b: Done
              3. *       |       saves 2
              4. |       *       WriteAndSync a: LeftNothing
              5. *       |       saves 3
              6. X       |       crashes and restarts; WriteAndSync b: LeftTorn
                 => 1 is lost

            """.ReplaceLineEndings("\n");
        var found = Explore(disk => new TogglesEarlyStore(disk))[NothingIsLost.Name];
        Assert.Equal(expected, SpaceTimeDiagram.Draw(found.Trace!, "1 is lost"));
    }

    private static ExplorationResult Explore(Func<IDisk, IStore> open) => Exploration.Explore(
        new StoreWorld(open), new ExplorationLimits(), NothingIsLost, SomethingIsFound);
}
