using Synod.Hosting.Cluster;

namespace Synod.Server.CommandLine;

/// <summary>Refuses a command whose endpoints belong to different clusters, in every protocol.</summary>
internal sealed class OneCluster
{
    /// <summary>The wait for further answers after the first. A frozen member delays a command by this time.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    /// <summary>The wait for the first answer. The command then reports the silence itself.</summary>
    private static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(5);

    private (string Endpoint, ClusterMark Cluster)? _known;

    public bool IsKnown => _known is not null;

    /// <summary>Whether several lists of endpoints share it. Then even a list with one endpoint is asked.</summary>
    public bool IsShared { get; init; }

    public static UserErrorException OtherProgramAt(string endpoint) => new(
        $"the server at {endpoint} is not Synod. Name the addresses of Synod with --endpoints",
        SynodCommandLine.ExitCodeFailure);

    /// <summary>Whether an endpoint has named another cluster than this one.</summary>
    public bool Excludes(ClusterMark? cluster) => cluster is not null && _known?.Cluster.Contradicts(cluster) == true;

    /// <summary>Takes the cluster of an endpoint, or null if it tells none.</summary>
    /// <exception cref="UserErrorException">An earlier answer has named another cluster.</exception>
    public void Require(string endpoint, ClusterMark? cluster)
    {
        if (Excludes(cluster))
        {
            var (first, known) = _known!.Value;
            throw new UserErrorException(
                $"{first} has answered for the cluster {known}, but {endpoint} belongs to the cluster {cluster}. "
                + "Check the endpoints. A cluster that was wiped, restored or recovered counts as another one",
                SynodCommandLine.ExitCodeFailure);
        }
        if (cluster is not null && _known is null or { Cluster.Origin: 0 })
        {
            _known = (endpoint, cluster);
        }
    }

    /// <summary>Asks several endpoints at once. The caller must still check a silent one before it uses it.</summary>
    /// <exception cref="UserErrorException">They name different clusters.</exception>
    public async Task CompareAsync<T>(IReadOnlyList<T> endpoints, Func<T, string> name, Func<T, Task<ClusterMark?>> ask)
    {
        if (endpoints.Count < 2 && !IsShared)
        {
            return;
        }
        var open = endpoints.Select(async each => (Name: name(each), Cluster: await ask(each).ConfigureAwait(false)))
            .ToList();
        while (open.Count > 0)
        {
            var next = Task.WhenAny(open);
            var limit = Task.Delay(_known is null ? SilenceMax : Patience);
            if (await Task.WhenAny(next, limit).ConfigureAwait(false) != next)
            {
                return;
            }
            var ended = await next.ConfigureAwait(false);
            open.Remove(ended);
            var answer = await ended.ConfigureAwait(false);
            Require(answer.Name, answer.Cluster);
        }
    }
}
