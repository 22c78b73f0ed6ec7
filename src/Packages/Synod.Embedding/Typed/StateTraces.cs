using System.Diagnostics;

namespace Synod.Typed;

/// <summary>The activity source <c>Synod.State</c>: a span for each command and read, under the caller's.</summary>
internal static class StateTraces
{
    public const string Name = "Synod.State";
    public const string Attempts = "attempts";

    private static readonly ActivitySource s_source = new(Name);

    /// <summary>Null if no listener collects traces.</summary>
    /// <param name="operation"><c>command</c>, <c>read</c> or <c>local read</c>.</param>
    /// <param name="state">The name of the state machine.</param>
    /// <param name="type">The command, or the result of the read.</param>
    public static Activity? Start(string operation, string state, Type type) => !s_source.HasListeners() ? null
        : s_source.StartActivity($"{operation} {type.Name}")?.SetTag("operation", operation)
            .SetTag("state", state).SetTag("type", type.ToString()).SetTag(Attempts, 0);

    /// <summary>For an exception filter, so it returns false. It omits the message, which can contain data.</summary>
    public static bool Fail(this Activity? span, Exception error)
    {
        span?.SetStatus(ActivityStatusCode.Error).SetTag("error.type", error.GetType().FullName);
        return false;
    }
}
