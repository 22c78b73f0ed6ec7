using System.Diagnostics.CodeAnalysis;
using Grpc.Core;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Synod.Client.Coordination;
using Synod.Client.Etcd;

namespace Synod.Client.Hosting;

/// <summary>One call of <c>AddLeaderElected</c>.</summary>
/// <param name="Name">The name of its election.</param>
/// <param name="NamedAfter">The class that gives it the name; null if the call does.</param>
internal sealed record ElectedWork(string Name, Type? NamedAfter);

/// <summary>
/// A renamed class has another election, so both versions would do the work during a deployment. Each candidate
/// therefore joins a group of its application, and waits for the earlier members that may be its former self.
/// </summary>
/// <param name="work">The work.</param>
/// <param name="all">All elected work of this instance.</param>
/// <param name="application">Other applications can use the same cluster.</param>
internal sealed class RenameGuard(ElectedWork work, IEnumerable<ElectedWork> all, IHostEnvironment? application)
{
    private readonly string _group = $"synod/elected/{application?.ApplicationName}";
    private readonly string[] _names = [.. all.Select(static each => each.Name)];
    private bool _isDenied;

    public string Name => work.Name;

    /// <summary>Runs a campaign when no former name is in use.</summary>
    /// <param name="client">The cluster.</param>
    /// <param name="log">Gets the reason for a wait.</param>
    /// <param name="campaign">Its token ends with the membership, after which a former name can run again.</param>
    /// <param name="stoppingToken">Ends the wait.</param>
    /// <exception cref="SynodException">No server answered in time.</exception>
    public async Task RunAsync(
        SynodClient client, ILogger log, Func<CancellationToken, Task> campaign, CancellationToken stoppingToken)
    {
        if (await TryJoinAsync(client, log, stoppingToken).ConfigureAwait(false) is not { } membership)
        {
            await campaign(stoppingToken).ConfigureAwait(false);
            return;
        }
        await using (membership.ConfigureAwait(false))
        {
            using var ended = CancellationTokenSource.CreateLinkedTokenSource(stoppingToken, membership.Lost);
            using var atEndOfLease = ((Ownership)membership).CancelAtEndOfLease(ended);
            try
            {
                string? reported = null;
                await foreach (var members in client.Groups.ObserveAsync(_group, ended.Token).ConfigureAwait(false))
                {
                    if (members.Where(member => member.CreatedRevision < membership.FencingToken)
                        .Select(FormerNameIn).FirstOrDefault(static name => name is not null) is not { } former)
                    {
                        break;
                    }
                    if (former != reported)
                    {
                        log.WaitsForFormerName(Name, reported = former);
                    }
                }
                await campaign(ended.Token).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (!stoppingToken.IsCancellationRequested)
            {
                log.ElectionWaits(Name, "the lease of this instance has ended");
            }
        }
    }

    /// <summary>Null if the work needs no guard, or can have none.</summary>
    private async Task<IHeldLock?> TryJoinAsync(SynodClient client, ILogger log, CancellationToken stoppingToken)
    {
        if (work.NamedAfter is not { } type || _isDenied)
        {
            return null;
        }
        try
        {
            var lines = string.Join('\n', [Name, type.Assembly.GetName().Name, .. _names]);
            return await client.Groups.JoinAsync(_group, Guid.NewGuid().ToString("N"), lines, stoppingToken)
                .ConfigureAwait(false);
        }
        catch (SynodException e) when (e.InnerException is EtcdException { Status: StatusCode.PermissionDenied })
        {
            _isDenied = true;
            log.CannotGuardName(Name, _group);
            return null;
        }
    }

    /// <summary>
    /// The work of another instance if this program lacks its class, and that instance lacks this work. Instances of
    /// one program can register different work, which is no rename.
    /// </summary>
    [UnconditionalSuppressMessage("Trimming", "IL2057", Justification = "AddLeaderElected keeps each class of work.")]
    private string? FormerNameIn(KeyEntry member) =>
        member.Value.ToString().Split('\n') is [var name, var assembly, .. var its]
        && !its.Contains(Name) && !_names.Contains(name)
        && Type.GetType($"{name}, {assembly}", throwOnError: false) is null
            ? name
            : null;
}
