using Synod.Engine.Discovery;
using Synod.Node.Machines;
using Synod.Node.Settings;

namespace Synod.Node.Discovery;

/// <summary>Asks the source for addresses, and greets them. Failures are results, because all of them pass.</summary>
internal sealed class Greeter(NodeSetup setup, DiscoveryOptions options)
{
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan LookupTimeout = TimeSpan.FromSeconds(30);

    private Task<(List<string> Listed, string? Problem)>? _lookup;

    /// <summary>
    /// The addresses with their scheme. After a problem, some or all are missing. A slow lookup continues, and a later
    /// call gets its result, so that the caller can greet the instances that it knows meanwhile.
    /// </summary>
    public async Task<(List<string> Listed, string? Problem)> ListAsync(CancellationToken cancellation)
    {
        var lookup = _lookup ??= LookUpAsync(cancellation);
        using (var limit = new Deadline(setup.Machine, AnswerTimeout, cancellation))
        {
            await Task.WhenAny(lookup.WaitAsync(limit.Token)); // It does not throw.
        }
        cancellation.ThrowIfCancellationRequested();
        if (!lookup.IsCompleted)
        {
            return ([], "the discovery has not answered yet");
        }
        _lookup = null;
        return await lookup;
    }

    public async Task<(Greeting? Answer, string Problem)> GreetAsync(
        string address, Greeting own, CancellationToken cancellation)
    {
        // Without TLS a stranger could answer.
        if (!NodeUrl.TryParse(address, out var url, out _) || !url.IsTls)
        {
            return (null, "it is no address with https:");
        }
        using var limit = new Deadline(setup.Machine, AnswerTimeout, cancellation);
        try
        {
            var answer = await setup.Network.AskAsync(new ClusterMember("", url), own.ToBytes(), limit.Token);
            return (Greeting.Read(answer), "it runs without discovery, or is starting");
        }
        catch (Exception e) when (e is IOException or OperationCanceledException
            && !cancellation.IsCancellationRequested)
        {
            return (null, e is IOException ? e.Message : "no answer");
        }
    }

    private async Task<(List<string> Listed, string? Problem)> LookUpAsync(CancellationToken cancellation)
    {
        using var limit = new Deadline(setup.Machine, LookupTimeout, cancellation);
        try
        {
            return (WithScheme(await options.Find(limit.Token).WaitAsync(limit.Token)), null);
        }
#pragma warning disable CA1031 // The source can be the application's code, and the caller logs the problem.
        catch (Exception e)
#pragma warning restore CA1031
        {
            return (
                WithScheme((e as IncompleteListException)?.Found ?? []),
                $"the discovery has failed: {(limit.Token.IsCancellationRequested ? "no answer" : e.Message)}");
        }

        static List<string> WithScheme(IEnumerable<NodeUrl> found) =>
            [.. found.Select(static url => (url with { IsTls = true }).ToString())];
    }
}
