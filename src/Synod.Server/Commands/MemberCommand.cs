using System.CommandLine;
using Synod.Node.Settings;
using Synod.Server.Actions;
using Synod.Server.CommandLine;
using Synod.Server.Setup;

namespace Synod.Server.Commands;

/// <summary><c>synod member</c>: shows and changes the members of a running cluster.</summary>
internal static class MemberCommand
{
    private const string Examples = """
        Examples:
          synod member add n4 https://10.0.0.4:2380
          synod member replace n2 n5 https://10.0.0.5:2380
          synod member remove n1
          synod member drain n3

        With the profile of synod setup, they write the folders of the members. Without TLS, write http: instead.
        A member that has lost its disk needs none of these commands. Start it again, and the others refill it.
        """;

    public static Command Build()
    {
        var member = new Argument<string>("member") { Description = "The name, id or peer URL of a member." };
        var name = new Argument<string>("name") { Description = "The name of the new member." };
        var url = new Argument<string>("peer-url") { Description = "Where the other members reach it." };
        var learner = new Option<bool>("--learner") { Description = "It gets no vote until synod member promote." };
        var wait = new Option<bool>("--wait")
        {
            Description = "Show the progress until the member votes and has a copy of every store.",
        };
        var command = new Command("member", "List, add, promote, remove, replace, move or drain members.")
        {
            Bound(new("list", "Print the members."), (_, members) => members.ListAsync(), isChange: false),
            Bound(
                new("add", "Add a member. It votes when it has started and caught up.") { name, url, learner, wait },
                (p, members) => members.AddAsync(p.GetValue(name)!, UrlIn(p), p.GetValue(learner), p.GetValue(wait))),
            Bound(
                new("promote", "Make a learner a voter.") { member },
                (p, members) => members.PromoteAsync(p.GetValue(member)!)),
            Bound(
                new("remove", "Remove a member, unless the quorum needs it.") { member },
                (p, members) => members.RemoveAsync(p.GetValue(member)!)),
            Bound(
                new("replace", "Add a member, wait until it votes, then remove the old one.") { member, name, url },
                (p, members) => members.ReplaceAsync(p.GetValue(member)!, p.GetValue(name)!, UrlIn(p))),
            Bound(
                new("update", "Change the peer URL of a member. It keeps its data.") { member, url },
                (p, members) => members.UpdateAsync(p.GetValue(member)!, UrlIn(p))),
            Drain(member),
        };
        HelpWithExamples.AddTo(command, Examples);
        return command;

        string UrlIn(ParseResult parsed) => NodeUrl.TryParsePeer(parsed.GetValue(url)!, out var valid, out var problem)
            ? valid.ToString()
            : throw new UserErrorException([problem]);
    }

    private static Command Drain(Argument<string> member)
    {
        var undo = new Option<bool>("--undo") { Description = "End the drain. A restart of the member does that too." };
        var command = new Command("drain", "Move all leaders away from a member. It fails if a stop would be unsafe.")
        {
            member, undo,
        };
        ClientCommands.Bind(command, (parsed, actions, cancellation) =>
            actions.DrainAsync(parsed.GetValue(member)!, parsed.GetValue(undo), cancellation));
        return command;
    }

    private static Command Bound(Command command, Func<ParseResult, MemberActions, Task> action, bool isChange = true)
    {
        ClientCommands.Bind(command, (parsed, actions, cancellation) =>
            actions.MemberAsync(members => RunAsync(parsed, members), isChange, cancellation));
        return command;

        Task RunAsync(ParseResult parsed, MemberActions members)
        {
            if (ClusterFolder.OfClient(parsed) is { } folder)
            {
                members.Folders = new MemberFolders(folder, parsed.InvocationConfiguration.Output);
            }
            return action(parsed, members);
        }
    }
}
