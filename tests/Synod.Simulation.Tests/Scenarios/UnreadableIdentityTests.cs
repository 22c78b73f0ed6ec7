using Synod.Engine.Lifecycle;
using Synod.Simulation.Disk;
using Synod.Storage.Identity;
using static Synod.Simulation.Tests.WholeNodeTests;

namespace Synod.Simulation.Tests;

#pragma warning disable CA2007 // The scripts run in simulated time.

/// <summary>The disk of a whole node cannot read the files of its identity.</summary>
public sealed class UnreadableIdentityTests
{
    private const int InputOutputError = 5;

    [Theory]
    [InlineData("identity")]
    [InlineData("identity-copy")]
    public void A_member_starts_with_one_readable_copy_and_stays_the_same(string unreadable) =>
        Run(1, [], async (_, tools) =>
        {
            var member = tools.Members[0];
            var before = member.Process!.Record.Identity;
            await member.TerminateAsync();
            member.Disk.IsSuspect = true;
            member.Disk[StoreName.Keys].ReadErrorOf = name => name == unreadable ? Error() : null;

            tools.Start(member);

            await tools.ReadyAsync(member);
            Assert.Equal(before, member.Process!.Record.Identity);
        });

    /// <summary>Damage would move the files aside, and the error may pass.</summary>
    [Fact]
    public void Two_unreadable_copies_do_not_count_as_damage() =>
        Run(1, [], static async (_, tools) =>
        {
            await tools.Members[0].TerminateAsync();
            var medium = tools.Members[0].Disk[StoreName.Keys].Clone();
            medium.ReadErrorOf = static _ => Error();
            Assert.Throws<IOException>(() => new DataDirectory(medium.Open()));
        });

    private static IOException Error() => new($"{SimulatedDisk.FaultText}: EIO", InputOutputError);
}
