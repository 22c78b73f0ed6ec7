using Microsoft.AspNetCore.Http;

namespace Synod.Api.Console.Data;

/// <summary>
/// Limits the answers with a whole value. Each one holds megabytes until its client has read it, and no budget of a
/// store counts them.
/// </summary>
internal sealed class WholeValueLimit
{
    public const int AnswersMax = 8;

    private int _open;

    /// <summary>Serves a page of a store, or refuses it if it names one entry and too many of those are open.</summary>
    public async Task ServeAsync(HttpContext http, Func<Task> serve)
    {
        if (!http.Request.Query.ContainsKey("key") && !http.Request.Query.ContainsKey("oid"))
        {
            await serve().ConfigureAwait(false);
            return;
        }
        try
        {
            var isAdmitted = Interlocked.Increment(ref _open) <= AnswersMax;
            await (isAdmitted ? serve() : RefuseAsync(http)).ConfigureAwait(false);
        }
        finally
        {
            Interlocked.Decrement(ref _open);
        }
    }

    private static Task RefuseAsync(HttpContext http) => Answers.Error(
        http, StatusCodes.Status503ServiceUnavailable, $"This node is sending {AnswersMax} values already. Try again.");
}
