using System.CommandLine;
using Microsoft.Extensions.Logging;
using Synod.Hosting.Audit;
using Synod.Server.Serving;

namespace Synod.Server.Logging;

/// <summary>The audit line of a command that has written a data directory while no node runs.</summary>
internal static class CommandAudit
{
    /// <summary>Writes the line to standard error. Its user is that of the operating system.</summary>
    public static void Done(ParseResult parsed, string node, string action, AuditObject subject)
    {
        using var writer = new LogWriter(parsed.InvocationConfiguration.Error);
        using var loggers =
            new NodeLoggerProvider(node, LogFormat.Text, LogLevel.Information, TimeProvider.System, writer);
        using var trail = new AuditTrail(loggers.CreateLogger(AuditTrail.Category), TimeProvider.System);
        new AuditClient(trail, "command", null, Environment.UserName).Record(action, subject, AuditResult.Done);
    }
}
