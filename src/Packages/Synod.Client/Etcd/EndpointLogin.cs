using Grpc.Core;
using Synod.Protocol.Etcd;

namespace Synod.Client.Etcd;

/// <summary>The token for one endpoint. Concurrent requests share one login.</summary>
internal sealed class EndpointLogin(ClientCredentials credentials, TimeSpan timeout)
{
    private const string NotEnabled = "etcdserver: authentication is not enabled";

    /// <summary>The token has expired, or authentication was turned on or changed after the login.</summary>
    private static readonly string[] s_tokenRefusals =
        ["etcdserver: invalid auth token", "etcdserver: user name is empty", "revision of auth store is old"];

    private readonly Lock _gate = new();
    private Task<string>? _token;

    /// <summary>The token; empty if the cluster needs none.</summary>
    /// <exception cref="RpcException">The login has failed.</exception>
    public Task<string> TokenAsync(ChannelBase channel)
    {
        lock (_gate)
        {
            return _token is { IsFaulted: false, IsCanceled: false } ? _token : _token = LogInAsync(channel);
        }
    }

    /// <summary>Discards the token if a new login can correct the error.</summary>
    public bool TryDiscardToken(string error)
    {
        if (credentials.User.Length == 0 || !s_tokenRefusals.Any(text => error.EndsWith(text, StringComparison.Ordinal)))
        {
            return false;
        }
        lock (_gate)
        {
            _token = _token is { IsCompleted: false } ? _token : null;
        }
        return true;
    }

    private async Task<string> LogInAsync(ChannelBase channel)
    {
        try
        {
            var request = new AuthenticateRequest { Name = credentials.User, Password = credentials.Password };
            using var call = new Auth.AuthClient(channel).AuthenticateAsync(request, deadline: DateTime.UtcNow + timeout);
            return (await call.ConfigureAwait(false)).Token;
        }
        catch (RpcException refusal) when (refusal.Status.Detail == NotEnabled)
        {
            return "";
        }
    }
}
