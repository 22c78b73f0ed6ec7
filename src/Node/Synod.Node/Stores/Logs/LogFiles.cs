using Microsoft.Extensions.Logging;
using Synod.Engine;
using Synod.Engine.Log;
using Synod.Hosting;
using Synod.Node.Directories;
using Synod.Node.Logging;
using Synod.Node.Machines;
using Synod.Paxos;
using Synod.Storage.Recovery;

namespace Synod.Node.Stores.Logs;

/// <summary>Waits for the files of a log at its start.</summary>
internal static class LogFiles
{
    public static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(1);

    /// <summary>Recovers a node from its directory. Afterwards its actors may run.</summary>
    public static async Task RecoverAsync(
        Machine machine, StateMachineNode node, NodeDirectory directory, ILogger log, CancellationToken cancellation)
    {
        var files = directory.Files;
        var disk = files.OpenDisk();
        var opening = node.OpenJournal(
            disk, files.OpenDisk(), files.OpenUnsynced(ChosenFile.Name, ChosenFile.Bytes),
            values: machine.Files.IsInMemory ? null : files.OpenDisk());
        if (node.State.AppliedUpTo == Slot.Zero && directory.IsRestored)
        {
            throw new NodeStartException(
                $"the restored state in {files.Path} cannot be read, and the log says why. Start a program that can "
                + "read it, or restore the directory again");
        }
        await CompleteAsync(machine, opening, cancellation);
        var found = node.Start(opening, disk);
        directory.JournalHasBegun();
        log.Recovered(found.Records, found.ChosenUpTo.Number, found.Promised, found.Rewritten);
        if (found.TailWasCut)
        {
            log.TailCut();
        }
    }

    /// <summary>The disk creates a file on its own thread, so the opening of a journal has to wait for it.</summary>
    public static async Task CompleteAsync(Machine machine, JournalOpening opening, CancellationToken cancellation)
    {
        while (!opening.Step())
        {
            await machine.DelayAsync(PollEvery, cancellation);
        }
    }
}
