using System.Globalization;
using System.Text;
using Synod.Api.ZooKeeper.Connections;
using Synod.Hosting.Cluster;
using Synod.Hosting.Metrics;
using Synod.Hosting.Product;
using Synod.Hosting.Serving;
using Synod.ZooKeeper.Clients;

namespace Synod.Api.ZooKeeper.Monitoring;

/// <summary>The text commands of monitoring tools. These read lines by position, so the order is ZooKeeper's.</summary>
internal static class FourLetterWords
{
    /// <summary>
    /// Clients choose their operations by the number at the start. go-zookeeper refuses a plus, and needs a date in
    /// this form. The date is that of ZooKeeper 3.8.0.
    /// </summary>
    public static readonly string Version =
        $"3.8.0-synod-{ProductVersion.Text.Replace('+', '-')}, built on 02/25/2022 08:49 UTC";

    private const string NotServing = "This ZooKeeper instance is not currently serving requests\n";

    /// <summary>The apply actor builds the lines, so all other clients wait for them.</summary>
    private const int CharactersMax = 4 << 20;

    /// <summary>Sends the answer. Returns false if the text is no word.</summary>
    public static async Task<bool> TryAnswerAsync(string word, ZooKeeperApi api, ZooKeeperConnection connection)
    {
        if (!word.All(char.IsAsciiLetterLower))
        {
            return false;
        }
        var text = word switch
        {
            "ruok" => "imok",
            "isro" => api.IsServing ? "rw" : "null",
            "envi" => $"Environment:\nzookeeper.version={Version}\n"
                + $"{ClusterMark.FieldName}={ClusterMark.TextOf(api.Node.Node.Node.Membership.List)}\n",
            "srvr" or "stat" or "mntr" or "conf" or "wchs" =>
                await RefusalAsync(word, api, connection.User, showsSessions: false).ConfigureAwait(false),
            "cons" or "dump" or "wchc" or "wchp" =>
                await RefusalAsync(word, api, connection.User, showsSessions: true).ConfigureAwait(false),
            _ => $"{word} is not executed because it is not in the whitelist.\n",
        };
        if (text is null)
        {
            var lines = LinesOf(word, api, connection);
            // The actor also queues the text. Otherwise any number of answers could exist outside the budget.
            var (_, failure) = await api.Store.Service.Node.QueryAsync(linearizable: false, _ => connection.SendText(
                word is not ("srvr" or "mntr" or "conf" or "wchs") && api.Answers.IsFull
                    ? $"{word} is not executed because other answers fill the memory of this member.\n"
                    : TextOf(lines))).ConfigureAwait(false);
            text = failure is null ? null : NotServing;
        }
        _ = text is null || connection.SendText(text);
        return true;
    }

    public static string Invariant(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);

    private static async Task<string?> RefusalAsync(
        string word, ZooKeeperApi api, ConnectionUser user, bool showsSessions)
    {
        if (!api.IsServing || !await user.TryCatchUpAsync().ConfigureAwait(false))
        {
            return NotServing;
        }
        var remedy = showsSessions && user.IsRequired && user.Access != TreeAccess.Root
            ? "Use a certificate of a user with the role root."
            : user.Access == TreeAccess.None ? "Use a certificate, or /metrics." : null;
        _ = remedy is not null && user.Client.Denied(word);
        return remedy is null ? null : $"{word} is not executed because authentication is on. {remedy}\n";
    }

    /// <summary>Reads files at once. The tree and the connections are read when the lines are enumerated.</summary>
    private static IEnumerable<string> LinesOf(string word, ZooKeeperApi api, ZooKeeperConnection connection)
    {
        var sessions = new SessionLines(api.Store.Service, connection.Identities);
        return word switch
        {
            "conf" => ConfigurationLines.Of(api, connection.Port, ConfigurationLines.BytesOfFiles(api)),
            "mntr" => new StatusLines(api).Monitor(FileDescriptors.Read()),
            "srvr" or "stat" => new StatusLines(api).Status(listsClients: word == "stat"),
            "cons" => new StatusLines(api).Connections(isBrief: false),
            "wchs" => sessions.WatchSummary(),
            "wchc" => sessions.WatchesBySession(),
            "wchp" => sessions.WatchesByPath(),
            _ => sessions.Dump(),
        };
    }

    private static string TextOf(IEnumerable<string> lines)
    {
        var text = new StringBuilder();
        foreach (var line in lines)
        {
            if (text.Length + line.Length > CharactersMax)
            {
                return text.Append(Invariant($"The answer is cut, because it exceeds {CharactersMax} characters.\n"))
                    .ToString();
            }
            text.Append(line).Append('\n');
        }
        return text.ToString();
    }
}
