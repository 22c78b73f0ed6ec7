using Synod.Engine.Lifecycle;
using Synod.Engine.Membership;
using Synod.Hosting;
using Synod.Node.Directories;
using Synod.Node.Logging;
using Synod.Storage.Disks;
using Synod.Storage.Identity;

namespace Synod.Node.Cluster;

/// <summary>
/// Keeps a copied data directory from voting until every voter has said how far it has seen this node. The one that is
/// silent may be the only one that knows of promises which the copy lacks.
/// </summary>
internal sealed class CopyCheck(NodeSetup setup, BirthFile birth)
{
    private static readonly TimeSpan AskEvery = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan WarnEvery = TimeSpan.FromSeconds(30);

    /// <param name="roll">Has the answers so far.</param>
    /// <param name="ask">
    /// Asks all members again. It throws if the directory is old. The repeated question tells the others why this node
    /// waits (<see cref="Strength.WaitingCopies"/>).
    /// </param>
    /// <param name="cancellation">Ends the start.</param>
    /// <exception cref="NodeStartException">The file cannot be read.</exception>
    /// <exception cref="DirectoryRefusedException">The cluster has given up the original.</exception>
    public async Task RunAsync(RollCall roll, Func<Task> ask, CancellationToken cancellation)
    {
        var warnAt = setup.Machine.Now;
        while (roll.IsInDoubt(trustsSilence: setup.MayFound) && IsCopy())
        {
            if (roll.IsSuperseded)
            {
                throw new DirectoryRefusedException("The data directory is a copy of one that the cluster has dropped.")
                {
                    IsDamage = true,
                    IsOldCopy = true,
                };
            }
            if (setup.Machine.Now >= warnAt)
            {
                warnAt = setup.Machine.Now + WarnEvery;
                Warn([.. roll.Missing]);
            }
            await setup.Machine.DelayAsync(AskEvery, cancellation);
            await ask();
        }
        Change(() =>
        {
            if (birth.IsCopy())
            {
                setup.Log.CopyStarts(); // A move of all members looks like old copies of all members.
            }
            birth.Renew();
        });
        Change(birth.DeleteIfOutdated); // From now on these files are the original, and a restart must not wait.
    }

    private void Warn(List<MemberEntry> missing)
    {
        if (missing.Count > 0)
        {
            setup.Log.CopyWaits(string.Join(", ", missing), birth.FullName);
        }
        else
        {
            setup.Log.LoneCopyWaits(birth.FullName);
        }
    }

    private void Change(Action change)
    {
        try
        {
            change();
        }
        catch (Exception e) when (DiskErrors.IsFailure(e))
        {
            setup.Log.BirthNotKept(e.Message); // A node with a full disk must start.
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
