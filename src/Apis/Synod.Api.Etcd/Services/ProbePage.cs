using System.Text;
using Microsoft.AspNetCore.Http;
using Synod.Hosting.Http;
using Synod.KeyValue;

namespace Synod.Api.Etcd.Services;

/// <summary>One check of a health probe.</summary>
/// <param name="Name">The name of the check in <c>?exclude=</c> and in paths.</param>
/// <param name="CheckAsync">Returns the reason of a failure, or null.</param>
internal sealed record ProbeCheck(string Name, Func<Task<string?>> CheckAsync)
{
    /// <summary>Whether an overload of all members excuses the check. Its own path knows no excuse.</summary>
    public Func<bool>? IsExcused { get; init; }
}

/// <summary>
/// <c>/livez</c>: fails if this member should be restarted. <c>/readyz</c>: fails if clients should use another member,
/// or if no other member may go yet.
/// <c>?verbose</c> lists the checks, <c>?exclude=</c> skips one, and each check has a path of its own.
/// </summary>
internal sealed class ProbePage(INode node, IReadOnlyList<ProbeCheck> checks) : PlainPage
{
    private const string Overload = "all members are overloaded";

    /// <summary>The pages of all probes and of all checks, by path.</summary>
    public static IEnumerable<KeyValuePair<string, PlainPage>> All(
        INode node, HealthChecks health, Func<Task<string?>>? checkStores, Func<bool> sharesOverload)
    {
        // During its first start a member waits for the others. That is no failure, because a restart would not help.
        ProbeCheck[] alive =
        [
            new("serializable_read", () => node.Status is { Serving: false, Fault: null }
                ? Task.FromResult<string?>(null)
                : health.ReadAsync(linearizable: false)),
        ];
        ProbeCheck[] ready =
        [
            new("data_corruption", async () =>
            {
                var (alarms, problem) = await health.ReadAlarmsAsync().ConfigureAwait(false);
                return alarms.Contains("CORRUPT") ? "alarm CORRUPT" : problem;
            }),
            new("serializable_read", () => health.ReadAsync(linearizable: false)),
            new("linearizable_read", () => health.ReadAsync(linearizable: true)) { IsExcused = sharesOverload },
            .. checkStores is null ? [] : new ProbeCheck[] { new("stores", checkStores) },
        ];
        // The whole probe omits this check, because a learner serves all requests.
        var voter = new ProbeCheck("non_learner", () => Task.FromResult(
            node.Members.Any(member => member.Id == node.Status.Self && !member.IsLearner) ? null : "not a voter"));
        yield return new($"/readyz/{voter.Name}", new ProbePage(node, [voter]));
        foreach (var (path, checks) in new[] { ("/livez", alive), ("/readyz", ready) })
        {
            yield return new(path, new ProbePage(node, checks));
            foreach (var check in checks)
            {
                yield return new($"{path}/{check.Name}", new ProbePage(node, [check with { IsExcused = null }]));
            }
        }
    }

    /// <inheritdoc/>
    public override bool IsForMonitoring => true;

    /// <inheritdoc/>
    public override async Task ServeAsync(HttpContext http)
    {
        var text = new StringBuilder();
        var isHealthy = true;
        // On a stalled member each check waits for its timeout, so they run side by side.
        var running = checks.Where(check => !HealthChecks.IsExcluded(http.Request, check.Name))
            .ToDictionary(static check => check, RunAsync);
        foreach (var check in checks)
        {
            if (!running.TryGetValue(check, out var result))
            {
                text.Append(null, $"[+]{check.Name} excluded: ok\n");
                continue;
            }
            var problem = await result.ConfigureAwait(false);
            if (problem == Overload)
            {
                text.Append(null, $"[+]{check.Name} skipped: {Overload}\n");
                continue;
            }
            text.Append(problem is null ? $"[+]{check.Name} ok\n" : $"[-]{check.Name} failed: {problem}\n");
            isHealthy &= problem is null;
        }
        if (isHealthy && !http.Request.Query.ContainsKey("verbose"))
        {
            text.Clear();
        }
        text.Append(isHealthy ? "ok\n" : "not ok\n");
        var status = isHealthy ? StatusCodes.Status200OK : StatusCodes.Status503ServiceUnavailable;
        await Write(http, status, "text/plain; charset=utf-8", text.ToString()).ConfigureAwait(false);
    }

    private async Task<string?> RunAsync(ProbeCheck check)
    {
        if (node.Status.Fault is { } fault)
        {
            return fault;
        }
        // A load balancer would not wait for the timeout of the check.
        if (check.IsExcused?.Invoke() == true)
        {
            return Overload;
        }
        var problem = await check.CheckAsync().ConfigureAwait(false);
        return problem is not null && check.IsExcused?.Invoke() == true ? Overload : problem;
    }
}
