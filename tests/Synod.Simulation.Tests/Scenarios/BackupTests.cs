using Synod.Engine.Lifecycle;
using Synod.Hosting.Backup;
using Synod.Node.Backup;
using Synod.Node.Settings;
using Synod.Simulation.WholeNodes;
using Synod.Simulation.WholeNodes.Life;
using Synod.Simulation.WholeNodes.Machines;
using Synod.Simulation.WholeNodes.Operators;
using Synod.Simulation.WholeNodes.Services;
using static Synod.Simulation.Tests.WholeNodeTests;

namespace Synod.Simulation.Tests;

#pragma warning disable CA2007 // The scripts run in simulated time.

/// <summary>Backups of whole nodes while clients work and members fail.</summary>
public sealed class BackupTests
{
    private const StringComparison Ordinal = StringComparison.Ordinal;

    [Fact]
    [Trait("Category", "Slow")]
    public void Each_backup_has_whole_transactions_and_all_that_were_acknowledged()
    {
        using var services = new ServiceWorld(1);
        var (world, tools, transfers) = (services.World, services.Tools, services.Transfers);

        services.Run(async () =>
        {
            for (var round = 0; round < 6; round++)
            {
                transfers.PauseMillisecondsMax = 1;
                await world.Routines.DelayAsync(450);
                var began = world.Scheduler.Now;
                var backup = await tools.Members[round % 3].Process!.CallAsync(ClusterChanges.BackUpAsync);
                transfers.PauseMillisecondsMax = 400;

                var spare = await RestoreAsync(tools, backup!);

                await tools.RetryAsync("no audit", () => transfers.AuditAsync(spare, began));
                spare.Stop();
            }
        });

        Assert.Empty(world.Violations);
        Assert.True(transfers.Done > 100, $"only {transfers.Done} transfers");
    }

    [Fact]
    public void A_member_that_is_cut_off_gives_its_backup_up_and_that_file_is_refused() =>
        Run(1, [], static async (_, tools) =>
        {
            var member = tools.Members[0];
            using var file = new Destination(afterBytes: 0, () => tools.Accidents.Isolate([member]));

            var failure = FailureOfAsync(member, file);
            await tools.UntilAsync(static () => "no backup begins", () => file.Length > 0);

            Assert.Contains("is writing another backup", await FailureOfAsync(member, Stream.Null), Ordinal);
            Assert.Contains("the store keys cannot be read", await failure, Ordinal);
            Assert.Contains("needs a member that is ready", await FailureOfAsync(member, Stream.Null), Ordinal);
            var refused = await Assert.ThrowsAsync<BackupException>(() => RestoreAsync(tools, file.ToArray()));
            Assert.Contains("the member has given up", refused.Message, Ordinal);
        });

    /// <summary>The members forget which keys the transactions have used since the backup began.</summary>
    [Fact]
    public void A_backup_fails_if_a_majority_restarts_while_it_reads_the_registers() =>
        Run(1, [StoreName.Registers], options: new(), script: static async (_, tools) =>
        {
            var member = tools.Members[0];
            var registers = member.Process!.Find(StoreName.Registers)!;
            Assert.True(await PlainWrites.WriteAsync(registers, "long", new byte[ArchiveWriter.RecordBytes]));
            using var file = new Destination(
                ArchiveWriter.RecordBytes,
                () => tools.Members[1..].ForEach(static other => other.Crash(losesPower: false, TimeSpan.Zero)));

            Assert.Contains("transactions could be saved in part", await FailureOfAsync(member, file), Ordinal);

            await tools.ReadyAsync(tools.Members);
            Assert.Equal("", await FailureOfAsync(member, Stream.Null));
        });

    /// <summary>Starts a cluster of one from a backup. The clients do not reach it.</summary>
    internal static async Task<NodeMachine> RestoreAsync(OperatorTools tools, byte[] backup)
    {
        var spare = tools.FreeMachine;
        (spare.Settings, spare.IsHidden) = (new CommandLine("spare", [new ClusterMember("spare", spare.Url)]), true);
        spare.Wipe();
        new OfflineTool(spare).Restore(backup);
        spare.Start();
        await tools.ReadyAsync(spare);
        return spare;
    }

    /// <returns>Why a backup fails; empty if it succeeds.</returns>
    internal static Task<string?> FailureOfAsync(NodeMachine member, Stream destination) =>
        member.Process!.CallAsync<string>(async life =>
        {
            try
            {
                await life.BackupAsync(destination, default);
                return "";
            }
            catch (BackupException e)
            {
                return e.Message;
            }
        });

    /// <summary>Lets something happen once, when the backup has become longer than so many bytes.</summary>
    private sealed class Destination(long afterBytes, Action happening) : MemoryStream
    {
        public override async ValueTask WriteAsync(
            ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            var before = Length;
            await base.WriteAsync(buffer, cancellationToken);
            if (before <= afterBytes && Length > afterBytes)
            {
                happening();
            }
        }
    }
}
