using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;

namespace Synod.Hosting.Http;

/// <summary>The feature of a connection above the limit of <see cref="ClientConnections"/>.</summary>
/// <param name="reason">Names the limit and the remedy. It is printable ASCII without a percent sign.</param>
internal sealed class ConnectionRefusal(string reason)
{
    private const string GrpcType = "application/grpc";
    private const string GrpcUnavailable = "14";
    private const string OutcomeHeader = "synod-outcome";

    /// <summary>Enough for a first request. Each silent client keeps a place for this time.</summary>
    private static readonly TimeSpan ClientLifeMin = TimeSpan.FromMilliseconds(250);

    private static readonly TimeSpan OperatorLifeMin = TimeSpan.FromSeconds(10);

    /// <summary>Once set, it stays.</summary>
    private volatile bool _isOfOperator;

    public string Reason => reason;

    /// <summary>From this age on, the connection is closed if a new one needs its place.</summary>
    public TimeSpan LifeMin => _isOfOperator ? OperatorLifeMin : ClientLifeMin;

    public static string ReasonFor(int connectionsMax, bool isLimitedByMemory) => isLimitedByMemory
        ? $"this member has {connectionsMax} client connections, the most that its memory allows; close unused ones, "
            + "or give it more memory"
        : $"this member has {connectionsMax} client connections, the most that its limit of open files allows; close "
            + "unused ones, or raise that limit (LimitNOFILE, ulimit -n)";

    public void NoteOperator() => _isOfOperator = true;

    /// <summary>Sends the error of a protocol other than HTTP. The caller then closes the connection.</summary>
    public static async Task AnswerAsync(IDuplexPipe transport, byte[] error)
    {
        if (error.Length == 0)
        {
            return;
        }
        using var life = new CancellationTokenSource(ClientLifeMin);
        try
        {
            await transport.Output.WriteAsync(error, life.Token).ConfigureAwait(false);
            // Unread bytes would reset the connection, and a client that still sends would never read the error.
            await transport.Input.CopyToAsync(Stream.Null, life.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is IOException or OperationCanceledException or ObjectDisposedException)
        {
            // The client has disconnected, or its time is over.
        }
    }

    /// <summary>Refuses a request, and ends its connection. The client's next one can be within the limit.</summary>
    public Task AnswerAsync(HttpContext http)
    {
        http.Features.Get<IConnectionLifetimeNotificationFeature>()?.RequestClose();
        if (http.Request.ContentType?.StartsWith(GrpcType, StringComparison.Ordinal) != true)
        {
            return PlainPage.Write(http, StatusCodes.Status503ServiceUnavailable, PlainPage.Text, Reason + "\n");
        }
        http.Response.ContentType = GrpcType;
        http.Response.Headers.GrpcStatus = GrpcUnavailable;
        http.Response.Headers.GrpcMessage = Reason;
        http.Response.Headers[OutcomeHeader] = "not-done"; // This status alone leaves the outcome of a write unknown.
        return Task.CompletedTask;
    }
}
