using System.Reflection;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Stryker.Abstractions;
using Stryker.Abstractions.Options;
using Stryker.Configuration;
using Stryker.Configuration.Options;
using Stryker.Core.Compiling;
using Stryker.Core.InjectedHelpers;
using Stryker.Core.Mutants;

namespace Synod.Mutants;

/// <summary>A project of the product, which Stryker.NET mutates.</summary>
internal sealed class MutatedProject(string name) : ICompilationContent
{
    private const int RollbacksMax = 20;

    private static readonly CodeInjection Injection = new();

    // The numbers of the placed mutants are unique across all projects.
    private static readonly StrykerOptions Placing =
        new() { MutationLevel = MutationLevel.Standard, MutantIdProvider = new BasicIdProvider() };

    private static readonly List<IMutator> Mutators = (List<IMutator>)typeof(CsharpMutantOrchestrator)
        .GetMethod("DefaultMutatorList", BindingFlags.NonPublic | BindingFlags.Static)!.Invoke(null, null)!;

    private Compilation _compilation = ProjectSources.Read(name);

    public IEnumerable<SyntaxTree> SyntaxTrees => _compilation.SyntaxTrees;

    public void ReplaceSyntaxTree(SyntaxTree original, SyntaxTree updated) =>
        _compilation = _compilation.ReplaceSyntaxTree(original, updated);

    public IEnumerable<Candidate> CandidatesIn(string file)
    {
        var tree = SyntaxTrees.Single(each => each.FilePath == file);
        var orchestrator = new CsharpMutantOrchestrator(
            new MutantPlacer(Injection), Mutators, new StrykerOptions { MutationLevel = Placing.MutationLevel });
        orchestrator.Mutate(tree, _compilation.GetSemanticModel(tree));
        var all = orchestrator.GetLatestMutantBatch().Select(mutant => mutant.Mutation).ToList();

        // As in Stryker.NET, a block is emptied only if it has no other mutant.
        return all.Where(each => each.Type != Mutator.String && !IsInAssertion(each.OriginalNode))
            .Where(each => each.Type != Mutator.Block ||
                !all.Exists(inner => inner != each && each.OriginalNode.Span.Contains(inner.OriginalNode.Span)))
            .GroupBy(each => string.Join(
                '\n',
                Path.GetFileName(file),
                Candidate.MemberOf(each.OriginalNode),
                Candidate.OneLine(each.OriginalNode),
                Candidate.OneLine(each.ReplacementNode)))
            .SelectMany(equal => equal.Select(
                (each, index) => new Candidate(this, each, Candidate.Hash($"{name}\n{equal.Key}\n{index}"))));
    }

    /// <summary>A mutant that does not compile would make Stryker.NET withdraw the others of its method.</summary>
    public bool Compiles(Candidate candidate)
    {
        var original = candidate.Mutation.OriginalNode;
        var mark = new SyntaxAnnotation();
        var root = original.SyntaxTree.GetRoot()
            .ReplaceNode(original, candidate.Mutation.ReplacementNode.WithAdditionalAnnotations(mark));
        var tree = original.SyntaxTree.WithRootAndOptions(root, original.SyntaxTree.Options);
        var member = tree.GetRoot().GetAnnotatedNodes(mark).Single().FirstAncestorOrSelf<MemberDeclarationSyntax>()!;

        // Stryker.NET adds a missing return (CS0161).
        return !_compilation.ReplaceSyntaxTree(original.SyntaxTree, tree).GetSemanticModel(tree)
            .GetDiagnostics(member.Span)
            .Any(found => found is { Severity: DiagnosticSeverity.Error, Id: not "CS0161" });
    }

    /// <summary>Writes the assembly with a switch for each drawn mutant, and returns those that it has.</summary>
    public List<(string Key, IMutant Mutant)> Compile(List<Candidate> drawn, string output)
    {
        var placed = new List<(string Key, IMutant Mutant)>();
        var unchanged = _compilation;
        foreach (var file in drawn.Where(each => each.Project == this).GroupBy(each => each.File))
        {
            var tree = file.First().Mutation.OriginalNode.SyntaxTree;
            var orchestrator = new CsharpMutantOrchestrator(
                new MutantPlacer(Injection), [new DrawnMutator([.. file])], Placing);
            ReplaceSyntaxTree(tree, WithoutDefaults(orchestrator.Mutate(tree, unchanged.GetSemanticModel(tree))));
            placed.AddRange(
                from mutant in orchestrator.GetLatestMutantBatch()
                let change = mutant.Mutation
                select (file.First(each => each.Is(change.OriginalNode, change.ReplacementNode)).Key, mutant));
        }
        _compilation = _compilation.AddSyntaxTrees(ProjectSources.Parse(
            $$"""
            namespace {{Injection.HelperNamespace}};
            static class MutantControl
            {
                public static bool IsActive(int id) => Synod.Mutants.MutantSwitch.IsActive(id);
            }
            """,
            "MutantControl.cs"));

        var rollback = new CSharpRollbackProcess();
        for (var attempt = 0; attempt < RollbacksMax; attempt++)
        {
            using var assembly = File.Create(Path.Combine(output, name + ".dll"));
            var result = _compilation.Emit(assembly);
            if (result.Success)
            {
                return placed;
            }
            var withdrawn = rollback.RollbackMutationsInError(
                this, result.Diagnostics, ICSharpRollbackProcess.Mode.Normal, false) ??
                throw new InvalidOperationException(string.Join('\n', result.Diagnostics));
            placed.RemoveAll(each => withdrawn.Contains(each.Mutant.Id));
        }
        throw new InvalidOperationException($"{name} does not compile with its mutants.");
    }

    // Stryker.NET clears out parameters first. That breaks "state.Step(..., out state)" even without a mutant.
    private static SyntaxTree WithoutDefaults(SyntaxTree tree)
    {
        var defaults = tree.GetRoot().GetAnnotatedNodes("InitializationBlock");
        return tree.WithRootAndOptions(
            tree.GetRoot().RemoveNodes(defaults, SyntaxRemoveOptions.KeepNoTrivia)!, tree.Options);
    }

    // A correct program never fails an assertion, so no test can miss one.
    private static bool IsInAssertion(SyntaxNode node) => node.AncestorsAndSelf().OfType<ExpressionStatementSyntax>()
        .Any(statement => statement.ToString().StartsWith("Check.That(", StringComparison.Ordinal));

    private sealed class DrawnMutator(List<Candidate> drawn) : IMutator
    {
        public IEnumerable<Mutation> Mutate(SyntaxNode node, SemanticModel semanticModel, IStrykerOptions options) =>
            drawn.Where(each => each.Mutation.OriginalNode == node).Select(each => each.Mutation);
    }
}
