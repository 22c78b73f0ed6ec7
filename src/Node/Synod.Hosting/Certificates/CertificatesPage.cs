using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Synod.Engine.Requests;
using Synod.Hosting.Audit;
using Synod.Hosting.Http;
using Synod.Hosting.Serving;
using Synod.KeyValue.Access;
using Synod.Node;
using Synod.Transport.Tls;

namespace Synod.Hosting.Certificates;

/// <summary>
/// <c>POST /certificates</c>, for <c>synod certs</c>. It revokes the ids in the JSON array of the body, which can be
/// empty. The answer has each <see cref="MemberTrust"/>, or is one line of text.
/// </summary>
internal sealed class CertificatesPage(NodeLife life, TrustExchange exchange, ClientContext clients) : PlainPage
{
    public const string Path = "/certificates";
    public const string RevokeAction = "CertificateRevoke";

    private const int BodyBytesMax = RevokedCertificates.CountMax * 32;

    private static readonly TimeSpan ConfirmWithin = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan AskEvery = TimeSpan.FromMilliseconds(250);

    internal override bool IsAction => true;

    /// <inheritdoc/>
    public override async Task ServeAsync(HttpContext http)
    {
        var (status, text) = await AnswerAsync(http).ConfigureAwait(false);
        await Write(http, status, status == StatusCodes.Status200OK ? Json : Text, text + "\n").ConfigureAwait(false);
    }

    private static async Task<ulong[]?> ReadIdsAsync(HttpContext http)
    {
        try
        {
            return http.Request.ContentLength <= BodyBytesMax
                ? await JsonSerializer
                    .DeserializeAsync(http.Request.Body, TrustJson.Default.UInt64Array, http.RequestAborted)
                    .ConfigureAwait(false)
                : null;
        }
        catch (JsonException)
        {
            return null; // The answer says what the body must be.
        }
    }

    private async Task<(int Status, string Text)> AnswerAsync(HttpContext http)
    {
        var login = clients.LoginOf(http);
        // Before that, its users can be missing or outdated.
        if (!life.Keys.Node.Status.Serving
            || await clients.Authenticator!.CatchUpAsync().ConfigureAwait(false) is not null)
        {
            return (StatusCodes.Status503ServiceUnavailable, "the node cannot reach a leader; see synod status");
        }
        var caller = await clients.CallerOfPageAsync(http).ConfigureAwait(false);
        var audit = login.Audit with { User = caller.Name };
        var connection = http.Features.Get<TlsConnection>();
        // A browser names the origin of each POST. Any site could send one, even with the user's client certificate.
        if (!IsRoot(caller, connection) || http.Request.Headers.Origin.Count > 0)
        {
            audit.Denied(http.Request.Method, AuditObject.Of("page", Path));
            return (StatusCodes.Status403Forbidden,
                "this needs the role root or, while authentication is off, a certificate with the name root");
        }
        if (await ReadIdsAsync(http).ConfigureAwait(false) is not { } ids)
        {
            return (StatusCodes.Status400BadRequest, $"expected an array of up to {RevokedCertificates.CountMax} ids");
        }
        var members = await exchange.AskAllAsync(life, http.RequestAborted).ConfigureAwait(false);
        http.RequestAborted.ThrowIfCancellationRequested(); // Otherwise the members would count as silent.
        if (ids.Length > 0)
        {
            var problem = RevocationRules.Refusal(members, ids, connection?.Ids ?? []) is { } refusal
                ? new RevocationProblem(refusal, IsFinal: true)
                : await RevocationKeeper.StoreAsync(life.Keys.Service, caller, ids).ConfigureAwait(false);
            var subject = AuditObject.Of("names", http.Request.Query["names"].ToString()).And("count", $"{ids.Length}");
            if (problem is not null)
            {
                audit.Record(RevokeAction, subject, problem.IsFinal ? AuditResult.Failed : AuditResult.Unknown);
                return (problem.IsFinal ? StatusCodes.Status409Conflict : StatusCodes.Status504GatewayTimeout,
                    problem.Text);
            }
            audit.Record(RevokeAction, subject, AuditResult.Done);
            members = await ConfirmAsync(members, ids, http.RequestAborted).ConfigureAwait(false);
        }
        return (StatusCodes.Status200OK, JsonSerializer.Serialize(members, TrustJson.Default.MemberTrustArray));
    }

    /// <summary>Without users every client has all rights. But a stolen certificate must not revoke the others.</summary>
    private bool IsRoot(Caller caller, TlsConnection? connection) =>
        clients.Authenticator!.Access is { IsEnabled: true } access
            ? access.RightsOf(caller).IsRoot
            : connection?.CommonName == AccessState.Root;

    /// <summary>Waits until each member that answers has stored the ids, and has closed their connections.</summary>
    private async Task<MemberTrust[]> ConfirmAsync(MemberTrust[] members, ulong[] ids, CancellationToken gone)
    {
        var time = life.Context.Machine.Time;
        var began = time.GetTimestamp();
        while (time.GetElapsedTime(began) < ConfirmWithin
            && members.Any(member => member.Report is { Ports.Length: > 0 } && !member.Refuses(ids)))
        {
            await Task.Delay(AskEvery, time, gone).ConfigureAwait(false);
            members = await exchange.AskAllAsync(life, gone).ConfigureAwait(false);
        }
        return members;
    }
}
