using System.Diagnostics;
using Grpc.Core;
using Synod.Client;
using Synod.Client.Etcd;
using Synod.Protocol.Etcd;

namespace Synod;

/// <summary>A member of a cluster.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Url">Where the other members reach it.</param>
/// <param name="IsVoter">Whether it counts for a majority. A new member does so when it has caught up.</param>
public sealed record SynodMember(string Name, string Url, bool IsVoter);

/// <summary>Lists and changes the members of a running cluster. Every call can be repeated safely.</summary>
public sealed class SynodMembers
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    private readonly Requests _requests;
    private readonly bool _hasNetwork;

    internal SynodMembers(Requests requests, bool hasNetwork) => (_requests, _hasNetwork) = (requests, hasNetwork);

    /// <summary>Reads the members, with every change that was done before this call.</summary>
    /// <exception cref="SynodException">The cluster did not answer in time.</exception>
    public async Task<IReadOnlyList<SynodMember>> ListAsync(CancellationToken cancellationToken = default) =>
    [
        .. (await _requests.ReadAsync(List, cancellationToken).ConfigureAwait(false)).Members
            .Select(static member => new SynodMember(member.Name, member.PeerURLs[0], !member.IsLearner)),
    ];

    /// <summary>Adds a member. Then start it with <see cref="SynodNodeOptions.Join"/>.</summary>
    /// <param name="name">Its name.</param>
    /// <param name="url">Where the other members reach it, for example <c>http://10.0.0.4:2380</c>.</param>
    /// <param name="cancellationToken">Ends the wait. The member may still be added.</param>
    /// <exception cref="SynodException">The cluster refused the change, or did not answer in time.</exception>
    public Task<Done> AddAsync(string name, string url, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        ArgumentNullException.ThrowIfNull(url);
        if (!_hasNetwork)
        {
            return Task.FromException<Done>(new SynodException(
                "other nodes cannot reach this one: it was started without Members, or in a test cluster"));
        }
        var request = new MemberAddRequest { Name = name, PeerURLs = { url } };
        return ChangeAsync(
            name,
            member => member?.PeerURLs.Contains(url.TrimEnd('/')) == true ? Task.CompletedTask : _requests.ChangeAsync(
                (invoker, options) => new Cluster.ClusterClient(invoker).MemberAddAsync(request, options),
                cancellationToken),
            cancellationToken);
    }

    /// <summary>
    /// Removes a member, unless the others need it for a majority. If it runs, its node stops when it is no longer
    /// needed, and <see cref="SynodNode.Problem"/> says so.
    /// </summary>
    /// <param name="name">Its name. A name that no member has is no error.</param>
    /// <param name="cancellationToken">Ends the wait. The member may still be removed.</param>
    /// <exception cref="SynodException">The cluster refused the change, or did not answer in time.</exception>
    public Task<Done> RemoveAsync(string name, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        return ChangeAsync(
            name,
            member => member is null ? Task.CompletedTask : _requests.ChangeAsync(
                (invoker, options) =>
                    new Cluster.ClusterClient(invoker).MemberRemoveAsync(new() { ID = member.ID }, options),
                cancellationToken),
            cancellationToken);
    }

    private static AsyncUnaryCall<MemberListResponse> List(CallInvoker invoker, CallOptions options) =>
        new Cluster.ClusterClient(invoker).MemberListAsync(new() { Linearizable = true }, options);

    private async Task<Done> ChangeAsync(string name, Func<Member?, Task> change, CancellationToken ended)
    {
        for (var waited = Stopwatch.StartNew(); ;)
        {
            try
            {
                var present = await _requests.ReadAsync(List, ended).ConfigureAwait(false);
                await change(present.Members.FirstOrDefault(member => member.Name == name)).ConfigureAwait(false);
                return new Done(0);
            }
            catch (EtcdException e) when (
                e.Message.Contains("still in progress", StringComparison.Ordinal) && waited.Elapsed < _requests.Timeout)
            {
                await Task.Delay(RetryDelay, ended).ConfigureAwait(false);
            }
            catch (EtcdException e)
            {
                throw _requests.TranslateChange(e);
            }
        }
    }
}
