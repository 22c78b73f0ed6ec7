namespace Synod.Server.Setup.Deploy;

/// <summary>The shells of one command, one for each host.</summary>
/// <param name="progress">Names each host, because one that is off takes ten seconds.</param>
/// <param name="cancellation">Ends the command.</param>
internal sealed class RemoteMachines(TextWriter progress, CancellationToken cancellation) : IAsyncDisposable
{
    private readonly Dictionary<string, RemoteShell> _shells = new(StringComparer.Ordinal);
    private readonly Dictionary<string, string> _failures = new(StringComparer.Ordinal);

    /// <summary>The shell of a host that was reached.</summary>
    public RemoteShell this[string host] => _shells[host];

    /// <summary>All commands lock in the same order, so that one of two wins.</summary>
    /// <exception cref="RemoteException">A machine answers, but is locked or refuses sudo.</exception>
    public async Task ConnectAsync(IEnumerable<string> hosts)
    {
        foreach (var host in hosts.Except([.. _shells.Keys, .. _failures.Keys]).Order(StringComparer.Ordinal))
        {
            progress.WriteLine($"Connecting to {host} ...");
            try
            {
                _shells[host] = await RemoteShell.OpenAsync(host).ConfigureAwait(false);
            }
            catch (RemoteException e) when (e.IsUnreachable)
            {
                _failures[host] = e.Message;
                cancellation.ThrowIfCancellationRequested();
                progress.WriteLine($"{host} cannot be reached. Looking at the others ...");
            }
        }
    }

    /// <summary>Why ssh has failed; null if the host was reached.</summary>
    public string? FailureOf(string host) => _failures.GetValueOrDefault(host);

    public MachineSurvey SurveyOf(string host) => new(host, this[host].RunAsync);

    public async ValueTask DisposeAsync()
    {
        foreach (var shell in _shells.Values)
        {
            await shell.DisposeAsync().ConfigureAwait(false);
        }
    }
}
