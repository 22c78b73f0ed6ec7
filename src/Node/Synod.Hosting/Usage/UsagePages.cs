using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Threading.RateLimiting;
using Microsoft.AspNetCore.Http;
using Synod.Engine.Requests;
using Synod.Hosting.Http;
using Synod.Hosting.Load;
using Synod.Hosting.Usage.Space;

namespace Synod.Hosting.Usage;

/// <summary>Answers a request with an error, or serves it for a user whose rights are up to date.</summary>
internal delegate Task AdmitUser(HttpContext http, Func<Caller, Task> serve);

/// <summary>
/// <c>/usage/space</c> and <c>/usage/load</c>, for <c>synod usage</c> and the console. A user gets only its own part.
/// </summary>
/// <param name="node">The node.</param>
/// <param name="sources">The stores whose space is counted.</param>
/// <param name="admit">Identifies the caller.</param>
internal sealed class UsagePages(HostedNode node, IReadOnlyList<ISpaceSource> sources, AdmitUser admit) : IHttpApi
{
    public const string SpacePath = "/usage/space";
    public const string LoadPath = "/usage/load";
    public const int TopDefault = 20;
    public const int TopMax = 1000;
    public const int SecondsDefault = 60;
    public const int SecondsMin = 10;

    private const int RunningMax = 2;
    private const int WaitingMax = 32;

    private readonly PageLimit _pages = new();

    // Each page has its own, so that a long walk delays no question for the load.
    private readonly ConcurrencyLimiter _walks = NewLimiter();
    private readonly ConcurrencyLimiter _inquiries = NewLimiter();

    /// <inheritdoc/>
    public IReadOnlyDictionary<string, PlainPage> Pages { get; } = new Dictionary<string, PlainPage>();

    /// <inheritdoc/>
    public IReadOnlyList<KeyValuePair<string, string>> Versions => [];

    public static bool Serves(string? path) => path is SpacePath or LoadPath;

    /// <inheritdoc/>
    public Task? TryServe(HttpExchange exchange) =>
        Serves(exchange.Http.Request.Path.Value) && HttpMethods.IsGet(exchange.Http.Request.Method)
            ? _pages.ServeAsync(exchange.Http, ServeAsync)
            : null;

    /// <inheritdoc/>
    public bool IsForOperators(string path) => Serves(path);

    /// <inheritdoc/>
    public void WriteMetrics(StringBuilder text)
    {
        // The host writes the metrics by user, because not every caller may see them.
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _walks.DisposeAsync().ConfigureAwait(false);
        await _inquiries.DisposeAsync().ConfigureAwait(false);
    }

    private static ConcurrencyLimiter NewLimiter() => new(new() { PermitLimit = RunningMax, QueueLimit = WaitingMax });

    private static int? NumberIn(HttpContext http, string name, int usual, int least, int most) =>
        (string?)http.Request.Query[name] is not { } text ? usual
        : int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            && number >= least && number <= most ? number
        : null;

    private static Task RefuseAsync(HttpContext http, string why, int status = StatusCodes.Status400BadRequest) =>
        PlainPage.Write(
            http, status, PlainPage.Json, JsonSerializer.Serialize(new(why), UsageJson.Default.UsageProblem));

    /// <summary>The headers leave first, so that a client can tell a long walk from a silent member.</summary>
    private static async Task AnswerAsync<T>(HttpContext http, RateLimiter limiter, Func<Task<T>> report)
    {
        try
        {
            using var turn = await limiter.AcquireAsync(1, http.RequestAborted).ConfigureAwait(false);
            if (!turn.IsAcquired)
            {
                await RefuseAsync(
                    http, "Too many questions for the usage wait on this member. Try again later.",
                    StatusCodes.Status503ServiceUnavailable).ConfigureAwait(false);
                return;
            }
            http.Response.ContentType = PlainPage.Json;
            await http.Response.Body.FlushAsync(http.RequestAborted).ConfigureAwait(false);
            var json = JsonSerializer.SerializeToUtf8Bytes(
                await report().ConfigureAwait(false), typeof(T), UsageJson.Default);
            turn.Dispose(); // Otherwise a client that does not read would keep others waiting.
            await http.Response.Body.WriteAsync(json, http.RequestAborted).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (http.RequestAborted.IsCancellationRequested)
        {
            // The client has left, which has ended the work.
        }
    }

    private Task ServeAsync(HttpContext http)
    {
        http.Response.Headers.CacheControl = "no-store";
        http.Response.Headers.XContentTypeOptions = "nosniff";
        return admit(http, caller =>
            http.Request.Path.Value == SpacePath ? ServeSpaceAsync(http, caller) : ServeLoadAsync(http, caller));
    }

    private Task ServeSpaceAsync(HttpContext http, Caller caller)
    {
        var store = (string?)http.Request.Query["store"];
        var prefix = NameText.BytesOf(http.Request.Query["prefix"].ToString());
        if (NumberIn(http, "top", TopDefault, 1, TopMax) is not { } top)
        {
            return RefuseAsync(http, $"top must be a number from 1 to {TopMax}.");
        }
        if (prefix.Length > PartRule.PrefixBytesMax)
        {
            return RefuseAsync(http, $"The prefix must have at most {PartRule.PrefixBytesMax} bytes.");
        }
        if (store is not null && !SpaceStores.IsKnown(store))
        {
            return RefuseAsync(http, $"store must be one of {string.Join(", ", SpaceStores.All)}.");
        }
        // As in a permission, a prefix alone names the keys of etcd and of Redis.
        var asked = sources.Where(source => store is not null
            ? source.Store == store
            : prefix.Length == 0 || SpaceStores.HasKeys(source.Store));
        var survey = new SpaceSurvey(node, caller, prefix, top, http.RequestAborted);
        return AnswerAsync(http, _walks, () => survey.RunAsync(asked, listsEmptyStores: store is not null));
    }

    private Task ServeLoadAsync(HttpContext http, Caller caller)
    {
        if (NumberIn(http, "seconds", SecondsDefault, SecondsMin, RequestHistory.SecondsMax) is not { } seconds)
        {
            return RefuseAsync(http, $"seconds must be a number from {SecondsMin} to {RequestHistory.SecondsMax}.");
        }
        var onlyUser = node.Authenticator.Access.RightsOf(caller).IsRoot ? null : caller.Name;
        return AnswerAsync(http, _inquiries, () => node.AskLoadAsync(seconds, onlyUser, http.RequestAborted));
    }
}
