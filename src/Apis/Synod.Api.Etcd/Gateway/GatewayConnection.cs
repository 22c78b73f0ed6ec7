using System.IO.Pipelines;
using System.Text;
using Microsoft.AspNetCore.Http;
using Synod.Api.Etcd.Hosting;
using Synod.Hosting.Http;

namespace Synod.Api.Etcd.Gateway;

/// <summary>Carries a stream of JSON: the bodies of an HTTP request and its response, or a WebSocket.</summary>
internal abstract class GatewayConnection
{
    /// <summary>The received JSON values, with or without white space in between.</summary>
    public abstract PipeReader Requests { get; }

    /// <summary>Cancelled when the client disconnects.</summary>
    public abstract CancellationToken Aborted { get; }

    /// <summary>Whether a newline follows each value.</summary>
    public abstract bool AddsNewlines { get; }

    /// <summary>Waits for bytes. The caller must advance <see cref="Requests"/> after it.</summary>
    public virtual ValueTask<ReadResult> ReadAsync(CancellationToken cancellation) =>
        BodyReads.ReadAsync(Requests, cancellation);

    /// <summary>Sends one JSON value in one write, because some clients parse each chunk as a value.</summary>
    public abstract ValueTask SendAsync(ReadOnlyMemory<byte> json);

    /// <summary>Closes the connection to a client that does not read.</summary>
    public abstract void Abort();

    /// <summary>Sends the error that ends the stream.</summary>
    public abstract ValueTask SendErrorAsync(GrpcStatus status);
}

/// <summary>A stream over the bodies of one HTTP request and its response, with one line for each response.</summary>
internal sealed class HttpBodyConnection(HttpContext http) : GatewayConnection
{
    /// <inheritdoc/>
    public override PipeReader Requests => http.Request.BodyReader;

    /// <inheritdoc/>
    public override bool AddsNewlines => true;

    /// <inheritdoc/>
    public override CancellationToken Aborted => http.RequestAborted;

    /// <inheritdoc/>
    public override ValueTask<ReadResult> ReadAsync(CancellationToken cancellation) =>
        BodyReads.ReadAsync(http, cancellation);

    /// <inheritdoc/>
    public override void Abort() => http.Abort();

    /// <inheritdoc/>
    public override async ValueTask SendAsync(ReadOnlyMemory<byte> json)
    {
        http.Response.ContentType ??= JsonGateway.Json;
        await http.Response.Body.WriteAsync(json).ConfigureAwait(false);
        await http.Response.Body.FlushAsync().ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public override ValueTask SendErrorAsync(GrpcStatus status)
    {
        if (!http.Response.HasStarted)
        {
            http.Response.StatusCode = GatewayStatus.HttpOf(status.Code);
        }
        return SendAsync(Encoding.UTF8.GetBytes(GatewayJson.StreamError(status) + "\n"));
    }
}
