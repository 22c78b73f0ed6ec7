using System.CommandLine;
using Synod.Hosting;
using Synod.Server.CommandLine;
using Synod.Server.Running;

namespace Synod.Server.Commands;

/// <summary><c>synod keys</c>: creates the keys of members that are connected by ZeroMQ.</summary>
internal static class KeysCommand
{
    private const string Examples = """
        Examples:
          synod keys n1 n2 n3

          Copy public.keys and the member's own secret to each member, and start it with --peer-keys:
            synod serve --name n1 --peer-keys peer-keys --listen-peer-urls zmq+tcp://10.0.0.1:2380 ...
        """;

    public static Command Build()
    {
        var names = new Argument<string[]>("names")
        {
            Description = "The names of the members, as in --initial-cluster.",
            Arity = ArgumentArity.OneOrMore,
        };
        var directory = new Option<string>("--directory")
        {
            Description = "Where the keys are stored.",
            DefaultValueFactory = _ => "peer-keys",
        };
        var command = new Command("keys", "Create the keys with which members that use ZeroMQ recognize each other.")
        {
            names, directory,
        };
        command.SetAction(parsed => Run(
            UserPath.Resolve(parsed.GetRequiredValue(directory)), parsed.GetRequiredValue(names),
            parsed.InvocationConfiguration.Output));
        HelpWithExamples.AddTo(command, Examples);
        return command;
    }

    private static int Run(string directory, string[] names, TextWriter output)
    {
        try
        {
            var created = PeerKeyDirectory.Create(directory, names);
            foreach (var name in names)
            {
                output.WriteLine(created.Contains(name)
                    ? $"{name}: created {Path.Combine(directory, name)}.secret"
                    : $"{name}: has keys already");
            }
            return SynodCommandLine.ExitCodeDone;
        }
        catch (NodeStartException e)
        {
            throw new UserErrorException(e.Message, SynodCommandLine.ExitCodeFailure);
        }
    }
}
