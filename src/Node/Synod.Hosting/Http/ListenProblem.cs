using System.Net.Sockets;

namespace Synod.Hosting.Http;

/// <summary>Explains in one line why the node cannot listen on an address.</summary>
internal static class ListenProblem
{
    /// <summary>Creates the exception that ends the start of a node.</summary>
    /// <param name="use">What the addresses are for: clients, peers or metrics.</param>
    /// <param name="addresses">The address, or several.</param>
    /// <param name="exception">What the socket or Kestrel threw.</param>
    public static NodeStartException Of(string use, string addresses, Exception exception) =>
        new($"cannot listen for {use} on {addresses}: {CauseOf(exception)}", exception);

    /// <summary>The same, if one of several addresses has failed. Only Kestrel's message tells which.</summary>
    public static NodeStartException OfAny(string use, IReadOnlyList<string> urls, Exception exception)
    {
        string[] named = [.. urls.Where(url => Uri.TryCreate(url, UriKind.Absolute, out var address)
            && exception.Message.Contains($":{address.Port}:", StringComparison.Ordinal))];
        return Of(use, string.Join(", ", named.Length > 0 ? named : urls), exception);
    }

    private static string CauseOf(Exception exception)
    {
        for (var inner = exception; inner is not null; inner = inner.InnerException)
        {
            if (inner is SocketException socket)
            {
                return socket.SocketErrorCode switch
                {
                    SocketError.AddressAlreadyInUse => "the address is in use; is another node running here?",
                    SocketError.AccessDenied => "access to the port is denied",
                    SocketError.AddressNotAvailable => "this machine has no such address",
                    _ => socket.Message,
                };
            }
        }
        return exception.Message;
    }
}
