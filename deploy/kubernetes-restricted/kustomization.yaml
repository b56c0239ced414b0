# The network of ../kubernetes, for a namespace that enforces the restricted Pod Security Standard.
# The seccomp profile usually forbids user namespaces, with which a node hides its files from
# functions. See docs/operations/security.md#isolation.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [../kubernetes]
patches:
  - target: {kind: StatefulSet, name: flow}
    patch: |
      - {op: add, path: /spec/template/spec/securityContext/seccompProfile, value: {type: RuntimeDefault}}
