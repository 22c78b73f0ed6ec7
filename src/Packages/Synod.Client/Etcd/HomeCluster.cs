using Grpc.Core;

namespace Synod.Client.Etcd;

/// <summary>The cluster of a server.</summary>
/// <param name="Id">Clusters with equal settings share it; 0 if the server does not tell it.</param>
/// <param name="Mark">Differs with each founding and restore; null for etcd.</param>
internal sealed record ClusterName(ulong Id, string? Mark)
{
    public bool Contradicts(ClusterName other) => (Id != 0 && other.Id != 0 && Id != other.Id)
        || (Mark is not null && other.Mark is not null && Mark != other.Mark);

    public override string ToString() => Mark ?? $"{Id:x}";
}

/// <summary>
/// Keeps a client with the cluster that has answered first. An endpoint is admitted if it serves that cluster, or the
/// one that an admitted endpoint serves now, as after a restore. It then stays admitted. Any thread may use it.
/// </summary>
/// <param name="endpoints">The servers.</param>
/// <param name="ask">It throws an <see cref="EtcdException"/> for a server that is silent or has no leader.</param>
internal sealed class HomeCluster(IReadOnlyList<Uri> endpoints, Func<int, Task<ClusterName>> ask)
{
    private readonly Lock _deciding = new();

    /// <summary>The last check of each endpoint, with its refusal. Concurrent requests share it.</summary>
    private readonly Task<EtcdException?>?[] _checks = new Task<EtcdException?>?[endpoints.Count];
    private readonly HashSet<int> _admitted = [];
    private ClusterName? _home;

    /// <summary>Call it before each request.</summary>
    /// <exception cref="EtcdException">The endpoint is foreign, or cannot tell now.</exception>
    public async Task AdmitAsync(int endpoint, TimeSpan limit, CancellationToken cancellation)
    {
        try
        {
            if (await CheckOf(endpoint).WaitAsync(limit, cancellation).ConfigureAwait(false) is { } refusal)
            {
                throw new EtcdException(refusal.Status, RequestOutcome.NotDone, refusal.Message);
            }
        }
        catch (TimeoutException)
        {
            throw new EtcdException(StatusCode.DeadlineExceeded, RequestOutcome.NotDone, FormattableString.Invariant(
                $"{endpoints[endpoint].Authority}: no answer within {limit.TotalSeconds:0.###} s"));
        }
    }

    private Task<EtcdException?> CheckOf(int endpoint)
    {
        lock (_deciding)
        {
            if (_checks[endpoint] is { } last && (!last.IsCompleted || _admitted.Contains(endpoint)))
            {
                return last;
            }
            var check = Task.Run(() => CheckAsync(endpoint));
            _checks[endpoint] = check;
            return check;
        }
    }

    private async Task<EtcdException?> CheckAsync(int endpoint)
    {
        var (name, failure) = await TryAskAsync(endpoint).ConfigureAwait(false);
        if (name is null)
        {
            return failure;
        }
        int[] witnesses;
        lock (_deciding)
        {
            if (_home is null)
            {
                Settle(endpoint, name);
                return null;
            }
            witnesses = _home.Contradicts(name) ? [.. _admitted] : [];
        }
        // After a restore, the admitted endpoints have the new name too.
        var answers = await Task.WhenAll(witnesses.Select(TryAskAsync)).ConfigureAwait(false);
        lock (_deciding)
        {
            // Silence of the home proves no restore: the home can still serve other clients.
            if (_home.Contradicts(name) && !answers.Any(answer => answer.Name == name))
            {
                return new EtcdException(
                    StatusCode.Unavailable, RequestOutcome.NotDone,
                    $"{endpoints[endpoint].Authority}: it belongs to the cluster {name}, but this client uses the "
                    + $"cluster {_home}. Check the endpoints, or restart the application after a restore");
            }
            _admitted.Add(endpoint);
            if (_home.Id == 0 || _home.Contradicts(name) || name.Mark is not null)
            {
                _home = name;
            }
            return null;
        }
    }

    /// <summary>Checks all endpoints now, because after a restore the client can only follow admitted ones.</summary>
    private void Settle(int first, ClusterName name)
    {
        _home = name;
        _admitted.Add(first);
        for (var other = 0; other < endpoints.Count; other++)
        {
            _ = CheckOf(other);
        }
    }

    private async Task<(ClusterName? Name, EtcdException? Failure)> TryAskAsync(int endpoint)
    {
        try
        {
            return (await ask(endpoint).ConfigureAwait(false), null);
        }
        catch (EtcdException e)
        {
            return (null, e);
        }
        catch (ObjectDisposedException e)
        {
            return (null, new EtcdException(StatusCode.Unavailable, RequestOutcome.NotDone, e.Message));
        }
    }
}
