using Synod.Client.Etcd;
using Synod.Server.Actions;
using Synod.Server.CommandLine;

namespace Synod.Server.Undo;

/// <summary>How an undo reaches one store.</summary>
/// <param name="find">Returns the addresses. It runs only if the source has data for the store.</param>
/// <param name="credentials">The certificates and the login.</param>
/// <param name="timeout">The time for one answer.</param>
/// <param name="cancellation">Ends the undo.</param>
internal sealed class Target(
    Func<string> find, ClientCredentials credentials, TimeSpan timeout, CancellationToken cancellation)
{
    /// <summary>Their pauses add up to 16 seconds, which outlasts an election.</summary>
    private const int WriteAttempts = 12;

    /// <summary>The first contact is a read, and a wrong address should fail soon.</summary>
    private const int ReadAttempts = 4;

    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(2);

    private int _first;

    /// <summary>The addresses, with the one to use first.</summary>
    public string[] Addresses => [.. All[_first..], .. All[.._first]];

    public IReadOnlyList<Uri> Urls
    {
        get
        {
            try
            {
                return EtcdEndpoints.Parse(string.Join(',', Addresses));
            }
            catch (FormatException e)
            {
                throw new UserErrorException([e.Message]);
            }
        }
    }

    /// <summary>Each address must agree with it before its first request.</summary>
    public OneCluster Cluster { get; private init; } = new() { IsShared = true };

    public ClientCredentials Credentials => credentials;

    public TimeSpan Timeout => timeout;

    public CancellationToken Cancellation => cancellation;

    private string[] All =>
        field ??= find().Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries) is
        [_, ..] all
            ? all
            : throw new UserErrorException(["a list of endpoints has no address"]);

    public static UserErrorException Unavailable(string reason) => new(reason, ExitCode.Failed) { IsTemporary = true };

    /// <summary>Another port of the same cluster.</summary>
    public Target Beside(Func<string> findOther) =>
        new(findOther, credentials, timeout, cancellation) { Cluster = Cluster };

    /// <summary>For the addresses of the client port.</summary>
    public EndpointCheck NewCheck() => new(Urls, timeout, credentials, Cluster);

    /// <summary>Repeats a read after a temporary failure, each time with the next address first.</summary>
    public Task<T> ReadAsync<T>(Func<Task<T>> attempt) => RepeatAsync(attempt, Math.Max(ReadAttempts, All.Length));

    /// <summary>The same for a write. It needs a condition, because an attempt may have succeeded.</summary>
    public Task<T> WriteAsync<T>(Func<Task<T>> attempt) => RepeatAsync(attempt, WriteAttempts);

    private async Task<T> RepeatAsync<T>(Func<Task<T>> attempt, int attempts)
    {
        for (var pause = FirstPause; ; pause = 2 * pause < PauseMax ? 2 * pause : PauseMax)
        {
            cancellation.ThrowIfCancellationRequested();
            var first = _first;
            try
            {
                return await attempt().ConfigureAwait(false);
            }
            catch (Exception e) when (--attempts > 0
                && e is UserErrorException { IsTemporary: true } or EtcdException { IsServerFailure: true })
            {
                // Requests that fail together move on by one address.
                Interlocked.CompareExchange(ref _first, (first + 1) % All.Length, first);
            }
            await Task.Delay(pause, cancellation).ConfigureAwait(false);
        }
    }
}
