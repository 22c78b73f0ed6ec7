using Microsoft.Extensions.Logging;
using Synod.Engine.Membership;
using Synod.Hosting;
using Synod.Node.Directories;
using Synod.Node.Logging;
using Synod.Node.Machines;
using Synod.Storage.Disks;

namespace Synod.Node.Cluster;

/// <summary>
/// Keeps a copied data directory from voting until every voter has said how far it has seen this node. The one that is
/// silent may be the only one that knows of promises which the copy lacks.
/// </summary>
internal sealed class CopyCheck(Machine machine, BirthFile birth, ILogger log)
{
    private static readonly TimeSpan AskEvery = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan WarnEvery = TimeSpan.FromSeconds(30);

    /// <param name="silent">The members that have not answered yet.</param>
    /// <param name="ask">
    /// Asks all members, and returns the silent ones. It throws if the directory is old. The repeated question tells
    /// the others why this node waits (<see cref="Strength.WaitingCopies"/>).
    /// </param>
    /// <param name="cancellation">Ends the start.</param>
    /// <exception cref="NodeStartException">The file cannot be read.</exception>
    public async Task RunAsync(
        List<MemberEntry> silent, Func<Task<List<MemberEntry>>> ask, CancellationToken cancellation)
    {
        silent = silent.FindAll(static member => member.Role is MemberRole.Voter or MemberRole.Joining);
        for (var warnAt = machine.Now; silent.Count > 0 && IsCopy(); silent = [.. silent.Intersect(await ask())])
        {
            if (machine.Now >= warnAt)
            {
                warnAt = machine.Now + WarnEvery;
                log.CopyWaits(string.Join(", ", silent), birth.FullName);
            }
            await machine.DelayAsync(AskEvery, cancellation);
        }
        Change(birth.Renew);
        Change(birth.DeleteIfOutdated); // From now on these files are the original, and a restart must not wait.
    }

    private void Change(Action change)
    {
        try
        {
            change();
        }
        catch (Exception e) when (DiskErrors.IsFailure(e))
        {
            log.BirthNotKept(e.Message); // A node with a full disk must start.
        }
    }

    private bool IsCopy()
    {
        try
        {
            return birth.IsCopy();
        }
        catch (Exception e) when (DiskErrors.IsFailure(e))
        {
            throw new NodeStartException($"{birth.FullName} cannot be read: {e.Message}", e);
        }
    }
}
