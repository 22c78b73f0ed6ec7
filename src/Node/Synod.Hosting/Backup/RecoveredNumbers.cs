using Synod.Engine.Membership;
using Synod.Hosting.Machines;
using Synod.Node.Backup;
using Synod.Node.Stores;
using Synod.Node.Stores.Groups;
using Synod.Node.Stores.Registers;
using Synod.Registers;
using Synod.Storage.Disks;

namespace Synod.Hosting.Backup;

/// <summary>
/// Moves the revisions, versions and fencing tokens of a recovered member above those of the writes that were lost with
/// the other members. It writes a snapshot, not a new kind of command, so every release can read the result.
/// </summary>
internal static class RecoveredNumbers
{
    /// <summary>Recovers a directory. If that fails or is interrupted, no node starts until it is repeated.</summary>
    /// <param name="files">The data directory.</param>
    /// <param name="prepare">Makes it a cluster of one, with <see cref="QuorumRecovery.Prepare"/>.</param>
    /// <param name="revisions">The number of revisions to skip.</param>
    /// <returns>The new revision.</returns>
    /// <exception cref="BackupException">The files are damaged, or cannot be written.</exception>
    public static Task<long> SkipAsync(LockedDirectory files, Action prepare, long revisions) =>
        SkipAsync(files, prepare, revisions, []);

    /// <summary>Recovers a directory, and also skips the numbers of further groups.</summary>
    /// <param name="files">The data directory.</param>
    /// <param name="prepare">Makes it and its groups a cluster of one.</param>
    /// <param name="revisions">The number of revisions to skip.</param>
    /// <param name="groups">The groups with <see cref="GroupOptions.SkipNumbers"/>, and their directories.</param>
    /// <returns>The new revision.</returns>
    /// <exception cref="BackupException">The files are damaged, or cannot be written.</exception>
    public static Task<long> SkipAsync(
        LockedDirectory files, Action prepare, long revisions,
        IEnumerable<(GroupOptions Group, LockedDirectory Files)> groups) =>
        SkipAsync(files, prepare, revisions, groups, registers: null);

    /// <summary>Recovers a directory, and also moves the versions inside the payloads of registers.</summary>
    /// <param name="files">The data directory.</param>
    /// <param name="prepare">Makes it and its groups a cluster of one.</param>
    /// <param name="revisions">The number of revisions to skip.</param>
    /// <param name="groups">The groups with <see cref="GroupOptions.SkipNumbers"/>, and their directories.</param>
    /// <param name="registers">The change function of the registers; null if payloads contain no versions.</param>
    /// <returns>The new revision.</returns>
    /// <exception cref="BackupException">The files are damaged, or cannot be written.</exception>
    public static async Task<long> SkipAsync(
        LockedDirectory files, Action prepare, long revisions,
        IEnumerable<(GroupOptions Group, LockedDirectory Files)> groups, IChangeFunction? registers)
    {
        ArgumentNullException.ThrowIfNull(groups);
        ArgumentNullException.ThrowIfNull(files);
        ArgumentNullException.ThrowIfNull(prepare);
        List<(StorePlan, IDataFiles)> code = [.. groups.Select(static each => (new GroupPlan(each.Group), each.Files))];
        if (registers is not null)
        {
            code.Add((new RegisterPlan(new RegisterHostOptions { Function = registers }), files));
        }
        return await Task.Run(() => Recovery.RunAsync(new LocalMachine(), files, prepare, revisions, code))
            .ConfigureAwait(false);
    }
}
