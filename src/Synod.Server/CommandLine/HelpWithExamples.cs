using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;

namespace Synod.Server.CommandLine;

/// <summary>Adds examples below the help text of a command.</summary>
internal sealed class HelpWithExamples : SynchronousCommandLineAction
{
    private const int WidthMax = 110;
    private readonly HelpAction _help;
    private readonly Command _command;
    private readonly string _examples;

    private HelpWithExamples(HelpAction help, Command command, string examples)
    {
        _help = help;
        _command = command;
        _examples = examples;
        _help.MaxWidth = WidthMax;
    }

    /// <inheritdoc/>
    public override bool ClearsParseErrors => true;

    /// <summary>Adds examples to the help of a command.</summary>
    public static void AddTo(Command command, string examples)
    {
        var option = command.Options.OfType<HelpOption>().FirstOrDefault();
        if (option is null)
        {
            // The option is not recursive. Otherwise subcommands would list two help options: their own and the root's.
            option = new HelpOption { Recursive = false };
            command.Add(option);
        }
        option.Action = new HelpWithExamples((HelpAction)option.Action!, command, examples);
    }

    /// <summary>
    /// Uses everything after the first paragraph of a description as examples, because the list of all commands has
    /// space for one sentence.
    /// </summary>
    public static void MoveFromDescription(Command command)
    {
        var paragraphs = (command.Description ?? "").Split("\n\n", 2);
        if (paragraphs.Length == 2)
        {
            command.Description = paragraphs[0].Replace('\n', ' ');
            AddTo(command, "Examples:\n" + paragraphs[1]);
        }
    }

    /// <inheritdoc/>
    public override int Invoke(ParseResult parseResult)
    {
        var result = SynodCommandLine.ExitCodeDone;
        if (parseResult.CommandResult.Command is RootCommand root)
        {
            CommandOverview.Print(root, parseResult.InvocationConfiguration.Output);
        }
        else
        {
            result = _help.Invoke(parseResult);
        }
        // Commands without examples inherit the root's help option, but must not print the root's examples.
        if (parseResult.CommandResult.Command == _command)
        {
            parseResult.InvocationConfiguration.Output.WriteLine(_examples);
        }
        return result;
    }
}
