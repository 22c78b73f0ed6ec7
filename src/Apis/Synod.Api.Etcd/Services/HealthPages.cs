using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Synod.Api.Etcd.Protocol;
using Synod.Hosting.Http;
using Synod.KeyValue;
using Synod.KeyValue.Alarms;
using Synod.Paxos;
using Synod.Protocol.Etcd;

namespace Synod.Api.Etcd.Services;

/// <summary>The checks behind the health pages.</summary>
internal sealed class HealthChecks(INode node, TimeProvider time)
{
    /// <summary>The text for a node that does not serve clients.</summary>
    public const string NotServing =
        "NOT SERVING: this member is stopping, or it is not part of a cluster: " +
        "its first start waits for the others, or they refuse it";

    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Whether the query excludes a check.</summary>
    public static bool IsExcluded(HttpRequest request, string check) =>
        request.Query["exclude"].Any(value => string.Equals(value, check, StringComparison.OrdinalIgnoreCase));

    /// <summary>Runs a read and returns the reason of its failure, or null.</summary>
    public async Task<string?> ReadAsync(bool linearizable, Action<OrderedStore>? look = null)
    {
        if (node.Status is { Serving: false, Fault: null })
        {
            return NotServing; // A read would wait for a leader, which this node may never get.
        }
        var read = NodeRead.RunAsync(node, linearizable, look ?? (static _ => { }));
        try
        {
            var status = await read.WaitAsync(ReadTimeout, time).ConfigureAwait(false);
            return status.IsOk ? null : status.Message;
        }
        catch (TimeoutException)
        {
            return EtcdErrors.TimedOut.Message;
        }
    }

    /// <summary>The names of the alarms that this member knows, or the reason why it cannot read them.</summary>
    public async Task<(IEnumerable<string> Names, string? Problem)> ReadAlarmsAsync()
    {
        IReadOnlyList<Alarm> alarms = [];
        var problem = await ReadAsync(linearizable: false, store => alarms = store.Alarms).ConfigureAwait(false);
        return (alarms.Select(static alarm => AlarmList.NameOf((AlarmType)alarm.Kind)), problem);
    }
}

/// <summary>
/// <c>/health</c>: whether this member serves clients, knows a leader, has space, and can read. The read is
/// linearizable unless the query has <c>?serializable=true</c>. <c>?exclude=NOSPACE</c> ignores a full disk and the
/// alarm of that name; <c>?exclude=CORRUPT</c> ignores that alarm; <c>?exclude=REGISTERS</c> ignores that another
/// store has stopped. The full disk of another member does not make this
/// one unhealthy.
/// </summary>
internal sealed class HealthPage(INode node, HealthChecks checks, Func<string?> faultElsewhere) : PlainPage
{
    private long _successes;
    private long _failures;

    /// <summary>The number of requests that found this member healthy.</summary>
    public long Successes => Interlocked.Read(ref _successes);

    /// <summary>The number of requests that found this member unhealthy.</summary>
    public long Failures => Interlocked.Read(ref _failures);

    /// <inheritdoc/>
    public override bool IsForMonitoring => true;

    /// <inheritdoc/>
    public override async Task ServeAsync(HttpContext http)
    {
        var serializable = string.Equals(http.Request.Query["serializable"], "true", StringComparison.Ordinal);
        var problem = CheckStatus(http.Request, serializable)
            ?? await CheckStoreAsync(http.Request, serializable).ConfigureAwait(false);
        Interlocked.Increment(ref problem is null ? ref _successes : ref _failures);
        var (status, health) =
            problem is null ? (StatusCodes.Status200OK, "true") : (StatusCodes.Status503ServiceUnavailable, "false");
        var reason = JsonEncodedText.Encode(problem ?? "");
        await Write(http, status, Json, $$"""{"health":"{{health}}","reason":"{{reason}}"}""").ConfigureAwait(false);
    }

    /// <summary>Returns the first alarm of the cluster that the query does not exclude, or why a read fails.</summary>
    private async Task<string?> CheckStoreAsync(HttpRequest request, bool serializable)
    {
        var (alarms, problem) = await checks.ReadAlarmsAsync().ConfigureAwait(false);
        if (problem is null && alarms.FirstOrDefault(name => !HealthChecks.IsExcluded(request, name)) is { } alarm)
        {
            return "ALARM " + alarm;
        }
        problem ??= await checks.ReadAsync(linearizable: !serializable).ConfigureAwait(false);
        return problem is null ? null : "RANGE ERROR:" + problem;
    }

    private string? CheckStatus(HttpRequest request, bool serializable) => node.Status switch
    {
        { Fault: { } fault } => fault,
        { Serving: false } => HealthChecks.NotServing,
        { NoSpace: not null } when !HealthChecks.IsExcluded(request, "NOSPACE") => "ALARM NOSPACE",
        { Leader: var leader } when leader == NodeId.None && !serializable => "RAFT NO LEADER",
        _ => HealthChecks.IsExcluded(request, "REGISTERS") ? null : faultElsewhere(),
    };
}
