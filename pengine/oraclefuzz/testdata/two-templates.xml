<cib admin_epoch="0" epoch="10" num_updates="1" validate-with="pacemaker-3.9" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
  <configuration>
    <crm_config/>
    <nodes>
      <node id="4" uname="node4"/>
    </nodes>
    <resources>
      <template id="tmpl23" class="ocf" provider="heartbeat" type="IPaddr2"/>
      <template id="tmpl27" class="ocf" provider="pacemaker" type="Dummy"/>
      <primitive id="rsc25" template="tmpl23"/>
      <primitive id="rsc28" template="tmpl27"/>
    </resources>
    <constraints>
      <rsc_colocation id="col21" rsc="tmpl23" with-rsc="tmpl27" score="100"/>
    </constraints>
  </configuration>
  <status>
    <node_state id="4" uname="node4" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="4">
        <lrm_resources>
          <lrm_resource id="rsc28" type="Dummy" class="ocf" provider="pacemaker">
            <lrm_rsc_op id="rsc28_last_0" operation_key="rsc28_start_0" operation="start" crm_feature_set="3.16.1" transition-key="27:8:0:11111111-2222-3333-4444-555555555555" transition-magic="0:0;27:8:0:11111111-2222-3333-4444-555555555555" call-id="14" rc-code="0" op-status="0" interval="0"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
  </status>
</cib>
