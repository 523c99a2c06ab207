// The linter's rules that are particular to this project.
const noPackedDeclaration = {
  create: (context) => ({
    VariableDeclarator(node) {
      const value = node.init?.type === 'TSAsExpression' ? node.init.expression : node.init;
      if (node.id.type !== 'ArrayPattern' || value?.type !== 'ArrayExpression') return;
      if (value.elements.some((element) => element?.type === 'SpreadElement')) return;
      context.report({ node, message: 'Declare each variable in a statement of its own.' });
    },
  }),
};

export default { meta: { name: 'shoal' }, rules: { 'no-packed-declaration': noPackedDeclaration } };
