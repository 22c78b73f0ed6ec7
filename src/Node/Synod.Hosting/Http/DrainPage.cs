using System.Globalization;
using Microsoft.AspNetCore.Http;
using Synod.Hosting.Audit;
using Synod.Hosting.Serving;
using Synod.Node;
using Synod.Node.Checkup;
using Synod.Node.Proofs;

namespace Synod.Hosting.Http;

/// <summary><c>POST /drain?member=ID</c>, for <c>synod member drain</c>. The answer is one line of text.</summary>
internal sealed class DrainPage(NodeLife life, ClientContext clients) : PlainPage
{
    internal override bool IsAction => true;

    /// <inheritdoc/>
    public override async Task ServeAsync(HttpContext http)
    {
        var (status, text) = await AnswerAsync(http).ConfigureAwait(false);
        await Write(http, status, Text, text + "\n").ConfigureAwait(false);
    }

    private static (int Status, string Text) Describe(DrainResult result, string name, bool isUndo) => result switch
    {
        DrainResult.Done => (StatusCodes.Status200OK, isUndo
            ? $"{name} is not drained. It can lead again."
            : $"{name} is drained: it leads no store, and may stop now. Its next start ends the drain."),
        DrainResult.Needed => (StatusCodes.Status409Conflict,
            $"{name} must not stop, because the other ready and undrained voters are no majority; see synod status"),
        DrainResult.StillLeads => (StatusCodes.Status409Conflict,
            $"{name} must not stop, because a store has found no other leader; see synod status"),
        DrainResult.CannotReturn => (StatusCodes.Status409Conflict,
            $"{name} must not stop, because it could not return with its present files; see synod check"),
        DrainResult.Down => (StatusCodes.Status409Conflict, $"{name} is down or cut off; see synod status"),
        _ => (StatusCodes.Status504GatewayTimeout, $"{name} has not answered; synod status shows if it is drained"),
    };

    private async Task<(int Status, string Text)> AnswerAsync(HttpContext http)
    {
        var login = clients.LoginOf(http);
        // Before that, its users can be missing or outdated.
        if (!life.Keys.Node.Status.Serving || await login.CatchUpAsync().ConfigureAwait(false) is not null)
        {
            return (StatusCodes.Status503ServiceUnavailable, "the node cannot reach a leader; see synod status");
        }
        var caller = await clients.CallerOfPageAsync(http).ConfigureAwait(false);
        var audit = login.Audit with { User = caller.Name };
        var id = http.Request.Query["member"].ToString();
        var isUndo = http.Request.Query["undo"] == "true";
        var action = isUndo ? "MemberUndrain" : "MemberDrain";
        // A browser names the origin of each POST. Any site could send one, even with the user's client certificate.
        if (!clients.Authenticator!.Access.RightsOf(caller).IsRoot || http.Request.Headers.Origin.Count > 0)
        {
            audit.Denied(action, AuditObject.Of("member", id));
            return (StatusCodes.Status403Forbidden, "a drain needs a user with the role root (--user NAME:PASSWORD)");
        }
        if (life.Keys.Node.Members.FirstOrDefault(
            each => each.PublicId.ToString("x", CultureInfo.InvariantCulture) == id) is not { } member)
        {
            return (StatusCodes.Status400BadRequest, "the cluster has no member with this id");
        }
        var result = await life.Drains.RequestAsync(member.Id, isUndo).ConfigureAwait(false);
        audit.Record(action, AuditObject.Of("member", id).And("name", member.Name), result switch
        {
            DrainResult.Done => AuditResult.Done,
            DrainResult.Silent => AuditResult.Unknown,
            _ => AuditResult.Failed,
        });
        var (status, text) = Describe(result, member.Name, isUndo);
        // The report with the reason can come later than the refusal.
        var reason = status != StatusCodes.Status409Conflict ? null : life.Checkup.Findings.FirstOrDefault(
            finding => finding.Member == member.Name && CheckRules.PreventsReturn(finding));
        return (status, reason is null ? text : $"{text}. {reason.Text}");
    }
}
